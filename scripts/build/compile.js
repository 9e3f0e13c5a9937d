/**
 * Runs the compiler, but only when something has changed. Its errors go to stderr. Each file of dist is
 * replaced whole, so that three nodes that start at once may all compile while one of them already runs.
 * Plain JavaScript: it is what compiles TypeScript.
 */
const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const { dirname, join, relative } = require('node:path');
const { IS_BEFORE_NPX, IS_INSTALLED, ROOT, manifestOf, requirePackages } = require('./packages');

/** TypeScript 7. The package `typescript` is version 6, whose interface ts-node needs. */
const COMPILER = '@typescript/native';
const PROJECT = join(ROOT, 'tsconfig.build.json');
const SOURCE = join(ROOT, 'src');
const DIST = join(ROOT, 'dist');
/** Its time is that at which the last build with types began. A failed build removes it. */
const CHECKED = join(DIST, '.checked');
/** The same for the last build, with or without types. After a failed build its time is 0. */
const COMPILED = join(DIST, '.compiled');
/** The same JavaScript, without declarations and maps. Bad syntax or settings still fail. */
const WITHOUT_TYPES = ['--noCheck', '--noResolve', '--declaration', 'false', '--sourceMap', 'false'];
/** The maps must not lead to src from the folder where they were first written. */
const WITH_TYPES = ['--sourceRoot', SOURCE];
/** The page that nodes serve: its files go as they are. */
const PAGE = join('http', 'page');
const PAGE_FILE = /\.(?:html|css|js|svg)$/;
/** What npx and a shell start as a program. */
const PROGRAM = join('bin', 'mokkaCluster.js');

/**
 * Installs and compiles what is missing, and returns the exit status.
 * The first start in a clone checks no types, which would take most of its time. A start after an edit checks
 * them.
 */
function build({ isStart = IS_BEFORE_NPX } = {}) {
  const records = isStart ? [CHECKED, COMPILED] : [CHECKED];
  requirePackages(records.some(isUpToDate) ? [] : [COMPILER], { only: isStart });
  // An installation may have compiled in the meantime.
  if (records.some(isUpToDate)) return 0;
  try {
    const begun = new Date();
    const checksTypes = !isStart || records.some(fs.existsSync);
    if (process.stderr.isTTY)
      process.stderr.write(checksTypes ? 'checking types and compiling\n' : 'compiling\n');
    const isCompiled = compile(checksTypes ? WITH_TYPES : WITHOUT_TYPES);
    if (!isCompiled) fs.rmSync(CHECKED, { force: true });
    else if (checksTypes) writeRecord(CHECKED, begun);
    writeRecord(COMPILED, isCompiled ? begun : 0);
    return isCompiled ? 0 : 1;
  } catch ({ message }) {
    process.stderr.write(`STORE_FAILED: dist is older than src and cannot be written: ${message}\n`);
    return 1;
  }
}

function isUpToDate(record) {
  if (IS_INSTALLED) return true;
  const compiledMs = timeOf(record);
  // The compiler is missing where only the packages that a node runs with are installed.
  const settings = [PROJECT, join(ROOT, 'tsconfig.json'), manifestOf(COMPILER) ?? PROJECT];
  // A folder's own time changes when a file is removed.
  const sources = fs.readdirSync(SOURCE, { recursive: true }).map((name) => join(SOURCE, name));
  return [...settings, SOURCE, ...sources].every((path) => timeOf(path) < compiledMs);
}

/** When it was last written, ms; 0 for what is not there. */
function timeOf(path) {
  return fs.statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

function writeRecord(path, time) {
  const next = `${path}.${process.pid}`;
  fs.writeFileSync(next, '');
  fs.utimesSync(next, time, time);
  fs.renameSync(next, path);
}

/**
 * Compiles into a folder of this process, and then moves the files to dist. Returns false if src has errors.
 */
function compile(options) {
  fs.mkdirSync(DIST, { recursive: true });
  const folder = fs.mkdtempSync(join(DIST, '.next-'));
  try {
    const tsc = join(dirname(manifestOf(COMPILER)), 'bin', 'tsc');
    const args = [tsc, '--project', PROJECT, '--outDir', folder, '--pretty', 'false', ...options];
    const { status, error } = spawnSync(process.execPath, args, { cwd: ROOT, stdio: ['ignore', 2, 2] });
    if (error !== undefined) throw error;
    if (status !== 0) return false;
    // The package must contain the licence's text. mokka ships it.
    fs.copyFileSync(join(dirname(manifestOf('mokka')), 'LICENSE'), join(folder, 'AGPL-3.0.txt'));
    for (const name of fs.readdirSync(join(SOURCE, PAGE)).filter((file) => PAGE_FILE.test(file)))
      fs.cpSync(join(SOURCE, PAGE, name), join(folder, PAGE, name));
    moveChangedFiles(folder);
    return true;
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

function moveChangedFiles(folder) {
  const names = fs
    .readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(folder, join(parentPath, name)));
  // The program comes last: mokkaCluster.js takes it as the sign of a whole dist.
  for (const name of names.sort((one, other) => (one === PROGRAM) - (other === PROGRAM))) {
    const next = join(folder, name);
    const present = join(DIST, name);
    if (fs.existsSync(present) && fs.readFileSync(present).equals(fs.readFileSync(next))) continue;
    if (name === PROGRAM) fs.chmodSync(next, 0o755);
    fs.mkdirSync(dirname(present), { recursive: true });
    fs.renameSync(next, present);
  }
}

module.exports = { build };
