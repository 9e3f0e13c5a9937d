/** The calls of npm that install packages. */
const { spawnSync } = require('node:child_process');
const { copyFileSync, existsSync, mkdirSync, writeFileSync } = require('node:fs');
const { join, posix } = require('node:path');

/** These override the options of the npm that runs this script, NODE_ENV, and a workspace around the clone. */
const OPTIONS =
  '--include=dev --include=optional --global=false --workspaces=false --dry-run=false --loglevel=error';

function runNpm(command, cwd, env) {
  // No stdin: it may hold commands for the node.
  const stdio = ['ignore', 'pipe', 'pipe'];
  const options = { cwd, env, stdio, shell: true, encoding: 'utf8' };
  const { status, stdout, stderr, error } = spawnSync(`npm ${command} ${OPTIONS}`, options);
  return { status, output: stdout ?? '', errors: error?.message ?? stderr };
}

/**
 * Installs a clone's packages in `folder`, but of the development packages only `names`. npm has no option for that, so it
 * gets the same lock file and a shorter package.json. No script runs: packages with native parts bring them compiled.
 */
function installSubset(clone, names, folder, env) {
  const [manifest, lock] = ['package.json', 'package-lock.json'].map((name) => require(join(clone, name)));
  const devDependencies = Object.fromEntries(names.map((name) => [name, manifest.devDependencies[name]]));
  const write = (name, json) => writeFileSync(join(folder, name), JSON.stringify(json));
  mkdirSync(folder, { recursive: true });
  if (existsSync(join(clone, '.npmrc'))) copyFileSync(join(clone, '.npmrc'), join(folder, '.npmrc'));
  write('package.json', { ...manifest, devDependencies });

  const registry = runNpm('config get registry', folder, env).output.trim();
  if (registry.startsWith('http')) {
    write('package-lock.json', withAddresses(lock, registry.replace(/\/$/, '')));
    const direct = runNpm('ci --ignore-scripts --fetch-retries=0', folder, env);
    if (direct.status === 0) return direct;
  }
  // Some registries keep their files at other addresses.
  write('package-lock.json', lock);
  return runNpm('ci --ignore-scripts', folder, env);
}

/**
 * Gives each package its usual address at this registry. Our lock file names no registry, so npm would first fetch the list
 * of each package's versions. These lists are larger than the packages. npm still checks each file's hash.
 */
function withAddresses(lock, registry) {
  const addressed = structuredClone(lock);
  for (const [path, entry] of Object.entries(addressed.packages)) {
    const name = entry.name ?? path.split('node_modules/').at(-1);
    if (path !== '') entry.resolved ??= `${registry}/${name}/-/${posix.basename(name)}-${entry.version}.tgz`;
  }
  return addressed;
}

module.exports = { installSubset, runNpm };
