import { readConfig, type NodeConfig } from '../../../src/config/ClusterConfig';
import { nodeNumber } from '../../../src/cli/shell/chosenNode';
import { readEnvironment } from '../../../src/config/environment';

/** The configuration of node 2 of the demo cluster. */
const at = (env: NodeJS.ProcessEnv): NodeConfig => readConfig({ INDEX: '2', ...env });

test('demo node i serves HTTP on START_PORT + 100 + i by default, and none when that exceeds the port range', () => {
  expect(at({}).http).toMatchObject({ port: 2102, isDefaultPort: true });
  expect(at({ START_PORT: '65433' }).http).toMatchObject({ port: 65_535, isDefaultPort: true });
  for (const START_PORT of ['65434', '65500', '65533'])
    expect(at({ START_PORT })).toMatchObject({
      http: null,
      whyNoHttp: expect.stringContaining('START_PORT + 100') as string,
    });
  expect(() => at({ START_PORT: '65534' })).toThrow('START_PORT must be 1 to 65533');
});

test('HTTP_PORT chooses the HTTP ports of the demo cluster, or turns HTTP off', () => {
  expect(at({ START_PORT: '65500', HTTP_PORT: '3000' }).http).toMatchObject({
    port: 3002,
    isDefaultPort: false,
  });
  expect(at({ START_PORT: '65500', HTTP_PORT: 'off' })).not.toHaveProperty('whyNoHttp');
  expect(() => at({ HTTP_PORT: '65534' })).toThrow('HTTP_PORT must be 1 to 65533');
});

// On Windows, `set INDEX=0 && …` gives "0 ".
test.each([
  ['', ' '],
  [' ', ''],
  ['\t', '\r'],
])('numbers and fixed words between %j and %j are read without that white space', (before, after) => {
  const spaced = (text: string): string => `${before}${text}${after}`;
  const env = { INDEX: spaced('1'), START_PORT: spaced('3000'), LOG_LEVEL: spaced('warn') };
  expect(readEnvironment({ ...env, HTTP_PORT: spaced('4000') })).toMatchObject({
    index: 1,
    startPort: 3000,
    logLevel: 'warn',
    httpPort: 4000,
  });
  expect(readEnvironment({ ...env, HTTP_PORT: spaced('off') }).httpPort).toBe('off');
  expect(nodeNumber(env.INDEX)).toBe(1);
});

test('a path keeps its spaces, because a directory may have them', () => {
  expect(readEnvironment({ INDEX: '0', DATA_DIR: 'data ' }).dataDirectory).toBe('data ');
});

test.each(['', '0', 'false'])('MOKKA_V8_FLAGS=%j is refused', (MOKKA_V8_FLAGS) => {
  expect(() => at({ MOKKA_V8_FLAGS })).toThrow('must be on or off');
});
