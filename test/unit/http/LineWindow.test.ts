import { BytesUnderWay } from '../../../src/http/answers/BytesUnderWay';
import { LineWindow } from '../../../src/http/answers/LineWindow';
import { NDJSON_WINDOW_STEP_BYTES as STEP } from '../../../src/limits/http';

test('a window keeps its reserved memory until the lines that need it are answered', () => {
  const shared = new BytesUnderWay(STEP);
  const window = new LineWindow(shared);
  expect(window.tryAdd(STEP)).toBe(true);
  window.remove(1);
  expect(shared.tryTake(STEP)).toBeNull();
  window.remove(STEP - 1);
  expect(shared.tryTake(STEP)).not.toBeNull();
});
