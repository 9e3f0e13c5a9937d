import { CatchUp } from '../../../../src/prompt/terminal/CatchUp';

test('a node that is far behind is described with its progress and the time left', () => {
  const catchUp = new CatchUp();
  expect(catchUp.describe(0, 9999, 0)).toBe('');
  expect(catchUp.describe(50_000, 150_000, 10_000)).toBe('catching up: 50,000 of 200,000 entries, 25 %');
  expect(catchUp.describe(100_000, 100_000, 15_000)).toBe(
    'catching up: 100,000 of 200,000 entries, 50 %, 10 s left',
  );
  expect(catchUp.describe(199_990, 10, 25_000)).toBe('');
  expect(catchUp.describe(0, null, 26_000)).toBe('');
});
