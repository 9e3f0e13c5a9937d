import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { registryEnvironment } from '../support/registry';
import { REPOSITORY } from '../support/repository';
import { temporaryFolder } from '../support/temporaryFolder';

/** Where `.ci/programs.sh` has run makeRoots.sh. */
const ROOTS = process.env['MOKKA_GUEST_ROOTS'] ?? '';

/** Why no guest can run here, or null. */
export const NO_GUEST = existsSync(`${ROOTS}/complete`) ? null : 'only .ci/run makes the files of a guest';

/**
 * npm runs offline in the guest. So the guest's own npm runs here first, and fills its cache.
 * The machine's settings of npm apply here, and only the registry's name is passed on, as the cache's key.
 */
const COMMON = `
  cp -a "$ROOTS/system" root
  cp "$REPOSITORY"/test/guest/agent.sh root/root/
  cp "$REPOSITORY"/test/guest/agent.service root/etc/systemd/system/
  ln -s ../agent.service root/etc/systemd/system/multi-user.target.wants/
  printf 'registry=%s\\noffline=true\\nprefix=/usr/local\\nupdate-notifier=false\\n' "$(npm config get registry)" >root/root/.npmrc
  download() { PATH=$ROOTS/system/opt/node/bin:$PATH npm "$@" --silent --ignore-scripts --cache "$FOLDER/root/root/.npm"; }`;

function guestFolder(script: string): string {
  const folder = temporaryFolder();
  execFileSync('bash', ['-euo', 'pipefail', '-c', COMMON + script], {
    cwd: folder,
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...registryEnvironment(), ROOTS, REPOSITORY, FOLDER: folder },
  });
  return folder;
}

/** The folder of a guest that has the packed package in /root, and no Docker. */
export function withPackage(): string {
  return guestFolder(`
    (cd "$REPOSITORY" && npm pack --silent --ignore-scripts --pack-destination "$FOLDER/root/root")
    download install --global --prefix "$FOLDER/installed" "$FOLDER"/root/root/*.tgz
    rm root/etc/systemd/system/multi-user.target.wants/{docker,containerd}.service`);
}

/** The folder of a guest that has a built clone in /root/clone, and the base image in /root/image.tar. */
export function withClone(): string {
  return guestFolder(`
    mkdir root/root/clone
    git -C "$REPOSITORY" ls-files -z -- ':!test' | tar -c -C "$REPOSITORY" --null -T - | tar -x -C root/root/clone
    (cd root/root/clone && download ci && node scripts/build)
    tar -cf root/root/image.tar -C "$ROOTS/image" . -C "$FOLDER/root" ./root/.npm ./root/.npmrc`);
}
