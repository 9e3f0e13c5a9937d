import { expectCaught, fails } from './plants/expectCaught';
import { plantField, plantInLeaders } from './plants/inside';
import { plants } from './plants/plants';
import { playStory } from './scenarios/stories/stories';
import { UnfitPlantError, type Plant } from './simulator/Plant';

/** Each twentieth bug. plants.long.test.ts tries all. */
const TRIED = [...plants.values()].filter((_, number) => number % 20 === 0);

test.each(TRIED)('$name is caught: $story', expectCaught);

test('the replacement with a wiped member fails if the leader counts that member', async () => {
  const played = playStory('wiped-during-replacement', 1, plants.get('wiped-member-allows-change'));
  await expect(played).rejects.toThrow(/State Machine Safety|with 2 of 4 voters in its term/);
});

test('a plant that no longer fits the code fails, and does not count as caught', async () => {
  const story = 'It plants its bug where there is nothing.';
  const onStart = (mokka: object): void => plantField(mokka, 'noSuchField', 1, 2);
  const atStart: Plant = { name: 'unfit', story, onStart };
  await expect(fails(1, undefined, atStart)).rejects.toThrow(UnfitPlantError);
  const inLeaders: Plant = { name: 'unfit', story, onStart: (mokka) => plantInLeaders(mokka, onStart) };
  await expect(fails(1, undefined, inLeaders)).rejects.toThrow(UnfitPlantError);
  await expect(fails(1, 'wiped-voter', inLeaders)).rejects.toThrow(UnfitPlantError);
});
