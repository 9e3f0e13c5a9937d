/** Installs the packages of a clone, so that `npm start` or `npm test` can be the first command in it. */
const { spawnSync } = require('node:child_process');
const { existsSync, rmSync } = require('node:fs');
const { basename, dirname, join, resolve } = require('node:path');
const { dependencies } = require('../../package.json');
const { withInstallLock } = require('./installLock');

const ROOT = resolve(__dirname, '..', '..');

/** Whether this is a package that another project has installed. It comes compiled, and changes nothing. */
const IS_INSTALLED = basename(dirname(ROOT)) === 'node_modules';

/** npm writes this file last. So an installation without it was interrupted. */
const NPM_RECORD = 'node_modules/.package-lock.json';

/** The same from pnpm, yarn and bun, whose installations are kept. */
const OTHER_RECORDS = [
  ...['.modules.yaml', '.yarn-integrity', '.yarn-state.yml'].map((name) => `node_modules/${name}`),
  ...['bun.lock', 'bun.lockb'],
];

/** The options override those of the npm that runs this script, and NODE_ENV. */
const INSTALL = 'npm ci --include=dev --include=optional --global=false --dry-run=false --loglevel=error';

/** The lines of npm's output that a failure shows. npm names the cause first. */
const OUTPUT_LINES_MAX = 12;

/** Returns when the packages of a node and these others are installed. Ends the process if they cannot be. */
function requirePackages(others) {
  const needed = [...Object.keys(dependencies), ...others];
  // `prepare` is a step of an installation.
  const isPreparing = process.env.npm_lifecycle_event === 'prepare';
  // npm installs nothing that would compile the package there, and has no other place for it.
  if (isPreparing && process.env.npm_config_global === 'true')
    fail(
      'npm cannot install this from git with --global: run  npm pack  in a clone, then  npm install --global  with the file that it makes',
    );
  const isComplete = () => needed.every(isThere) && !wasInterrupted();
  if (IS_INSTALLED || isPreparing || !existsSync(join(ROOT, 'package-lock.json'))) refuseMissing(needed);
  else if (!isComplete()) install(isComplete);
}

function refuseMissing(needed) {
  const missing = needed.filter((name) => !isThere(name));
  if (missing.length === 0) return;
  const advice = IS_INSTALLED ? 'run this script in a clone' : `run  npm install --include=dev  in ${ROOT}`;
  fail(`packages are not installed (${missing.join(', ')}): ${advice}`);
}

function install(isComplete) {
  process.stderr.write('installing the packages of package-lock.json, once: this can take a minute\n');
  let output = '';
  try {
    withInstallLock(join(ROOT, 'dist'), (env) => {
      // The previous holder of the lock may have done the work.
      if (isComplete()) return;
      rmSync(join(ROOT, NPM_RECORD), { force: true });
      // No stdin: it may hold commands for the node.
      const stdio = ['ignore', 'ignore', 'pipe'];
      const { stderr, error } = spawnSync(INSTALL, { cwd: ROOT, env, stdio, shell: true, encoding: 'utf8' });
      output = error?.message ?? stderr;
    });
  } catch ({ message }) {
    output = message;
  }
  // npm's status is not asked: it also fails when src does not compile, and the build reports that.
  if (isComplete()) return;
  const cause = output.trim().split('\n').slice(0, OUTPUT_LINES_MAX).join('\n');
  fail(`the packages cannot be installed: remove the cause below, or run  npm ci  in ${ROOT}\n${cause}`);
}

function wasInterrupted() {
  const isFile = (name) => existsSync(join(ROOT, name));
  return isFile('node_modules') && ![NPM_RECORD, ...OTHER_RECORDS].some(isFile);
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

module.exports = { IS_INSTALLED, ROOT, manifestOf, requirePackages };
