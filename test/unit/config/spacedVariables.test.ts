import { parseOneShot } from '../../../src/cli/shell/shellWords';
import { readEnvironment } from '../../../src/config/environment';

/** On Windows, `set INDEX=0 && …` gives "0 ". */

test.each([
  ['', ' '],
  [' ', ''],
  ['\t', '\r'],
])('numbers and fixed words between %j and %j are read without these', (before, after) => {
  const spaced = (text: string): string => `${before}${text}${after}`;
  const env = { INDEX: spaced('1'), START_PORT: spaced('3000'), LOG_LEVEL: spaced('warn') };
  expect(readEnvironment({ ...env, HTTP_PORT: spaced('4000') })).toMatchObject({
    index: 1,
    startPort: 3000,
    logLevel: 'warn',
    httpPort: 4000,
  });
  expect(readEnvironment({ ...env, HTTP_PORT: spaced('off') }).httpPort).toBe('off');
  expect(parseOneShot(['info'], env).node).toBe(1);
});

test('a path keeps its spaces, because a directory may have them', () => {
  expect(readEnvironment({ INDEX: '0', DATA_DIR: 'data ' }).dataDirectory).toBe('data ');
});
