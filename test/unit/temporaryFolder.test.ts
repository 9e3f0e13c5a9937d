import { existsSync } from 'node:fs';
import { temporaryFolder } from '../support/temporaryFolder';

const ofFile = temporaryFolder();
const ofTests: string[] = [];

test.each([1, 2])('test %i finds the folder of its file, and none of an earlier test', () => {
  expect([ofFile, ...ofTests].filter(existsSync)).toEqual([ofFile]);
  ofTests.push(temporaryFolder());
});
