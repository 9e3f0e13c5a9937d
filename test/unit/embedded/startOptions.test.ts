import { resolve } from 'node:path';
import { checkStartOptions, configOf, type StartOptions } from '../../../src/embedded/startOptions';
import { mokkaSettings } from '../../../src/node/mokkaSettings';

test.each([
  [null, 'must be an object with memory, index'],
  [{ memroy: true }, 'memroy is not a known field'],
  [{ memory: 'false' }, 'memory must be true or false'],
  [{ index: NaN }, 'index must be a number'],
  [{ dataDir: new URL('file:///data') }, 'dataDir must be a path'],
  [{ logLevel: 'loud' }, 'logLevel must be one of'],
  [{ env: 'test' }, 'env must be an object'],
  [{ logger: { info: () => undefined } }, 'logger must have the methods'],
  [{ client: { deadline: 0 } }, 'client.deadline must be'],
  [{ client: { session: '' } }, 'client.session must be'],
  [{ client: { underWay: 0 } }, 'client.underWay must be'],
  [{ client: { trimmedAsMissing: 'true' } }, 'client.trimmedAsMissing must be true or false'],
  [
    { trimmedAsMissing: true },
    'trimmedAsMissing is an option of node.log: write client: { trimmedAsMissing }',
  ],
  [{ client: { token: 'a' } }, 'client.token is not a known field'],
  [{ memory: true, dataDir: 'data' }, 'dataDir must be left out with memory: true'],
])('the options %j are refused with BAD_CONFIG', (options, text) => {
  expect(() => checkStartOptions(options as StartOptions)).toThrow(
    expect.objectContaining({
      code: 'BAD_CONFIG',
      message: expect.stringContaining(text) as string,
    }) as Error,
  );
});

test('an option overrides its variable, and an undefined one leaves it', () => {
  const env = { INDEX: '2', START_PORT: '4000', DATA_DIR: 'theirs', HTTP_PORT: '8080', LOG_LEVEL: 'silent' };
  const options = { index: 0, dataDir: 'ours', httpPort: 'off', logLevel: 'error' } as const;
  expect(
    configOf({ env: Object.freeze(env), ...options, startPort: undefined, listenAddress: 'localhost' }),
  ).toMatchObject({
    address: expect.stringContaining(':4000/') as string,
    dataDirectory: resolve('ours', 'node-0'),
    http: null,
    logLevel: 'error',
    listenAddress: 'localhost',
  });
});

test('with a program’s own logger, LOG_LEVEL may have any value', () => {
  expect(configOf({ env: { INDEX: '1', LOG_LEVEL: 'silent' }, logger: console }).index).toBe(1);
});

test('a node gets the retention, timing and listen address of its configuration', () => {
  const given = { retain: { logs: 5 }, heartbeat: 70, electionTimeout: 900, listenAddress: 'localhost' };
  expect(mokkaSettings({ ...configOf({ env: {}, index: 0 }), ...given })).toMatchObject(given);
});
