import { textOf } from '../support/pages';
import { CLIENT_PLANTS } from './client/plants';
import { searchInNodes } from './plants/caught/searches';
import { plantField, plantInLeaders } from './plants/inside';
import { plants } from './plants/plants';
import { playStory } from './scenarios/stories/stories';
import { UnfitPlantError, type Plant } from './simulator/Plant';

test('the replacement with a wiped member fails if the leader counts that member', async () => {
  const played = playStory('wiped-during-replacement', 1, plants.get('wiped-member-allows-change'));
  await expect(played).rejects.toThrow(/State Machine Safety|with 2 of 4 voters in its term/);
});

test('a plant that no longer fits the code fails, and does not count as caught', async () => {
  const story = 'It plants its bug where there is nothing.';
  const onStart = (mokka: object): void => plantField(mokka, 'noSuchField', 1, 2);
  const atStart: Plant = { name: 'unfit', story, onStart };
  await expect(searchInNodes(atStart).catches(1)).rejects.toThrow(UnfitPlantError);
  const inLeaders: Plant = { name: 'unfit', story, onStart: (mokka) => plantInLeaders(mokka, onStart) };
  await expect(searchInNodes(inLeaders).catches(1)).rejects.toThrow(UnfitPlantError);
  await expect(searchInNodes({ ...inLeaders, scenario: 'wiped-voter' }).catches(1)).rejects.toThrow(
    UnfitPlantError,
  );
});

test('the client’s plants.ts explains the rules of its planted bugs, and each of its rules has one', () => {
  const explained = textOf('test/simulation/client/plants.ts').match(/(?<=^ \* - )[^:]+/gm);
  expect(new Set(explained)).toEqual(new Set(CLIENT_PLANTS.map(({ rule }) => rule)));
});
