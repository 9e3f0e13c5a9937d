import { runs } from '../../support/runs';
import { story } from './Scenario';
import {
  getsOutOfFullDisks,
  oneGrowingFile,
  oneSmallPair,
  otherFilesFillDisks,
  SMALL_DISKS,
} from './stories/smallDisks';

const seeds = (count: number) => Array.from({ length: runs(count, 2) }, (_, at) => at + 1);

describe.each([1, 3])('%i nodes with small disks', (size) => {
  test.each(seeds(20))('users fill them, and get out by deletes and trims alone: seed %i', (seed) =>
    story(size, getsOutOfFullDisks, { ...SMALL_DISKS, seed }),
  );

  test.each(seeds(5))('a trim whose copies do not fit fails, and deletes free it: seed %i', (seed) =>
    story(size, otherFilesFillDisks, { ...SMALL_DISKS, seed }),
  );

  test.each(seeds(6))('deletes work after each trim of the only file: seed %i', (seed) =>
    story(size, oneGrowingFile, { ...SMALL_DISKS, seed }),
  );

  test('a trim copies one small pair into the last free bytes', () => story(size, oneSmallPair, SMALL_DISKS));
});
