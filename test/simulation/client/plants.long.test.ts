import { casesOfShare } from '../../support/share';
import { firstSeedOf } from '../plants/caught/savedSeeds';
import { CLIENT_SEARCHES } from '../plants/caught/searches';

// ../plants/caught shows that each seed fails with its bug. That proves nothing if it fails without the bug too.
test.each(casesOfShare(CLIENT_SEARCHES))(
  'the seed that catches $name passes without that bug',
  async (search) => {
    expect(await search.failureWithoutBug(firstSeedOf(search))).toBeNull();
  },
);
