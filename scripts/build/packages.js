/** Installs the packages of a clone, so that `npm start` or `npm test` can be the first command in it. */
const {
  accessSync,
  constants,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
} = require('node:fs');
const { basename, dirname, join, resolve } = require('node:path');
const { dependencies } = require('../../package.json');
const { withInstallLock } = require('./installLock');
const { installSubset, runNpm } = require('./npm');

const ROOT = resolve(__dirname, '..', '..');

/** Whether this is a package that another project has installed. It comes compiled, and changes nothing. */
const IS_INSTALLED = basename(dirname(ROOT)) === 'node_modules';

/**
 * `prepare` is a step of an installation. But up to npm 11, npx also runs it in a clone, before the command.
 */
const IS_BEFORE_NPX = process.env.npm_lifecycle_event === 'prepare' && process.env.npm_command === 'exec';

/** The development packages that `npm test` uses. */
const OF_SHORT_TESTS = [
  ...['jest', 'jest-environment-node', '@jest/test-sequencer', '@swc/core', '@swc/jest'],
  ...['@typescript/native', 'typescript', 'ts-node', 'fast-check', 'yaml'],
];

/** npm writes this file last. So an installation without it was interrupted. */
const NPM_RECORD = 'node_modules/.package-lock.json';

/**
 * Its name while packages are added to a finished installation. Nodes can run meanwhile, and after an
 * interruption.
 */
const EARLIER_RECORD = 'node_modules/.package-lock.earlier.json';

/** The records of pnpm, yarn and bun. */
const OTHER_RECORDS = [
  ...['.modules.yaml', '.yarn-integrity', '.yarn-state.yml'].map((name) => `node_modules/${name}`),
  ...['bun.lock', 'bun.lockb'],
];

/** npm's statuses are below this. From here on, a shell reports a signal. */
const SIGNAL_STATUS = 128;

/** The lines of npm's output that a failure shows. npm names the cause first. */
const OUTPUT_LINES_MAX = 12;

/**
 * Returns when the packages of a node and these others are installed. Ends the process if they cannot be.
 * With `only`, the clone gets no further development packages, which are most of an installation.
 */
function requirePackages(others, { only = false } = {}) {
  const needed = [...Object.keys(dependencies), ...others];
  const isPreparing = process.env.npm_lifecycle_event === 'prepare' && !IS_BEFORE_NPX;
  // npm installs nothing that would compile the package there, and has no other place for it.
  if (isPreparing && process.env.npm_config_global === 'true')
    fail(
      'npm cannot install this from git with --global: run  npm pack  in a clone, then  npm install --global  with the file that it makes',
    );
  const records = others.length === 0 ? [NPM_RECORD, EARLIER_RECORD] : [NPM_RECORD];
  const isComplete = () => needed.every(isThere) && (records.some(has) || !has('node_modules'));
  if (IS_INSTALLED || isPreparing || !mayInstall()) refuseMissing(needed);
  else if (!isComplete()) install(isComplete, only ? (env) => installOnly(others, env) : installAll);
}

/**
 * Whether the clone can be written, and its packages are neither shared through a link nor another
 * installer's.
 */
function mayInstall() {
  const isLink = lstatSync(join(ROOT, 'node_modules'), { throwIfNoEntry: false })?.isSymbolicLink() === true;
  if (isLink || !has('package-lock.json') || OTHER_RECORDS.some(has)) return false;
  try {
    accessSync(ROOT, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function refuseMissing(needed) {
  const missing = needed.filter((name) => !isThere(name));
  if (missing.length === 0) return;
  const advice = IS_INSTALLED
    ? 'run this script in a clone'
    : `install them in ${ROOT}, for example with  npm install --include=dev`;
  fail(`packages are not installed (${missing.join(', ')}): ${advice}`);
}

function install(isComplete, work) {
  process.stderr.write('installing the missing packages\n');
  let output = '';
  try {
    withInstallLock(join(ROOT, 'dist'), (env) => {
      // The previous holder of the lock may have done the work.
      if (!isComplete()) output = work(env);
    });
  } catch ({ message }) {
    output = message;
  }
  // npm's status is not asked: it also fails when src does not compile, and the build reports that.
  if (isComplete()) return;
  const cause = output.trim().split('\n').slice(0, OUTPUT_LINES_MAX).join('\n');
  fail(`the packages cannot be installed: remove the cause below, or run  npm ci  in ${ROOT}\n${cause}`);
}

/**
 * Returns npm's errors. `npm ci` removes all packages first. So a finished installation, such as one without
 * the development packages, is only added to: nodes may run from it, and the registry may be out of reach.
 */
function installAll(env) {
  const [record, earlier] = [NPM_RECORD, EARLIER_RECORD].map((name) => join(ROOT, name));
  const isAdding = has(NPM_RECORD);
  rmSync(earlier, { force: true });
  if (isAdding) renameSync(record, earlier);
  const { status, errors } = runNpm(isAdding ? 'install --no-save' : 'ci', ROOT, env);
  // An npm that fails by itself has undone its changes.
  const wasKilled = status === null || status >= SIGNAL_STATUS;
  if (has(NPM_RECORD)) rmSync(earlier, { force: true });
  else if (isAdding && !wasKilled) renameSync(earlier, record);
  return errors;
}

/** Returns npm's errors. The packages are installed in another folder, and then moved into the clone. */
function installOnly(names, env) {
  const isAdding = has('node_modules');
  if (isAdding && !matchesLockFile()) return installAll(env);
  const folder = join(ROOT, 'dist', '.packages');
  try {
    const { status, errors } = installSubset(ROOT, names, folder, env);
    if (status === 0 && isAdding) addPackagesOf(folder);
    else if (status === 0) renameSync(join(folder, 'node_modules'), join(ROOT, 'node_modules'));
    return errors;
  } catch {
    // dist may be on another file system, and Windows moves no folder that a virus scanner reads.
    if (isAdding && !has(NPM_RECORD)) renameSync(join(ROOT, EARLIER_RECORD), join(ROOT, NPM_RECORD));
    return installAll(env);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Whether the clone has a finished installation with the versions of today's lock file. */
function matchesLockFile() {
  const packagesIn = (name) => JSON.parse(readFileSync(join(ROOT, name), 'utf8')).packages;
  try {
    const locked = packagesIn('package-lock.json');
    return Object.entries(packagesIn(NPM_RECORD)).every(
      ([path, { version }]) => locked[path]?.version === version,
    );
  } catch {
    return false;
  }
}

/** Moves the packages and commands that the clone lacks. The others stay, since nodes may run from them. */
function addPackagesOf(folder) {
  const addMissing = (parent) => {
    mkdirSync(join(ROOT, parent), { recursive: true });
    for (const name of readdirSync(join(folder, parent))) {
      const path = `${parent}/${name}`;
      if (name === '.bin' || name.startsWith('@')) addMissing(path);
      else if (path !== NPM_RECORD && !has(path)) renameSync(join(folder, path), join(ROOT, path));
    }
  };
  renameSync(join(ROOT, NPM_RECORD), join(ROOT, EARLIER_RECORD));
  addMissing('node_modules');
  renameSync(join(folder, NPM_RECORD), join(ROOT, NPM_RECORD));
  rmSync(join(ROOT, EARLIER_RECORD));
}

function has(name) {
  return existsSync(join(ROOT, name));
}

/** The path of a package's package.json; undefined if it is not installed. */
function manifestOf(name) {
  return module.paths.map((folder) => join(folder, name, 'package.json')).find(existsSync);
}

function isThere(name) {
  return manifestOf(name) !== undefined;
}

function fail(message) {
  process.stderr.write(`BAD_CONFIG: ${message}\n`);
  process.exit(2);
}

module.exports = { IS_BEFORE_NPX, IS_INSTALLED, OF_SHORT_TESTS, ROOT, manifestOf, requirePackages };
