import { setImmediate as nextTurn } from 'node:timers/promises';
import { JoinedTexts } from '../../../src/text/JoinedTexts';

test('short texts of one turn are written together', async () => {
  const written: string[] = [];
  const texts = new JoinedTexts((text) => written.push(text));
  texts.add('a');
  texts.add('b');
  expect(written).toEqual([]);
  expect(texts.length).toBe(2);
  await nextTurn();
  texts.add('c');
  await nextTurn();
  expect(written).toEqual(['ab', 'c']);
});

test('a long text is written at once, after the earlier ones', async () => {
  const written: string[] = [];
  const texts = new JoinedTexts((text) => written.push(text));
  const long = 'x'.repeat(65_536);
  texts.add('a');
  texts.add(long);
  expect(written).toEqual([`a${long}`]);
  await nextTurn();
  texts.flush();
  expect(written).toHaveLength(1);
});
