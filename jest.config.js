/**
 * Tests run from their TypeScript sources; types are checked by `npm run typecheck`, once, not in every test
 * file.
 */

// Through jest's sandbox each look at a global takes many times as long, which inner loops notice: the
// simulator and the stores take a quarter less with these. Tests put others in the place of Date and of
// timers, so those are not among them.
const BUILT_INS =
  'Array BigInt Buffer Error Map Math Number Object Promise Set String Symbol Uint8Array'.split(' ');

module.exports = {
  // As node's, and the processes that tests start print no colours: they are read.
  testEnvironment: '<rootDir>/test/support/jest/PlainEnvironment.ts',
  roots: ['<rootDir>/src', '<rootDir>/test'],
  // The end of a file's name says which npm script runs it: docs/developing.md.
  testMatch: ['**/*.test.ts'],
  globalSetup: '<rootDir>/test/support/jest/globalSetup.ts',
  // Of one test, ms: what a slow or busy machine may take, not what it should.
  testTimeout: 600_000,
  setupFilesAfterEnv: ['<rootDir>/test/support/jest/unitTimeout.ts'],
  transform: {
    '\\.ts$|fast-check\\.js$': [
      '@swc/jest',
      { swcrc: false, jsc: { parser: { syntax: 'typescript' }, target: 'esnext' } },
    ],
  },
  // fast-check is an ES module, which jest itself loads only with an experimental flag of Node.js.
  transformIgnorePatterns: ['/node_modules/(?!fast-check/)'],
  // So many files at once keep two cores busy. With more, each test only gets less of them, and misses its
  // deadlines.
  maxWorkers: 3,
  // A worker keeps memory of each file that it has run, and frees it when it exits: 600 MB take 0.3 s. After
  // jest's own 500 ms it would be killed, with a warning of a leak. One that has a leak still gets both.
  workerGracefulExitTimeout: 10_000,
  testSequencer: '<rootDir>/test/support/jest/ShareSequencer.cjs',
  sandboxInjectedGlobals: BUILT_INS,
  // zod loads its messages in 60 languages, in each test file anew. These tests need English alone.
  moduleNameMapper: { '^\\.\\./locales/index\\.cjs$': '<rootDir>/node_modules/zod/v4/locales/en.cjs' },
};
