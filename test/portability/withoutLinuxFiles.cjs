/** For `node --require`: the files that Linux has and macOS has not are missing for the functions of node:fs. */
const fs = require('node:fs');

const LINUX_ONLY = /^\/(?:proc|sys|dev\/shm|dev\/full)(?:\/|$)/;
const FUNCTIONS = 'access exists lstat open opendir readdir readFile readlink stat writeFile'.split(' ');

for (const owner of [fs, fs.promises])
  for (const name of FUNCTIONS.flatMap((each) => [each, `${each}Sync`]).filter((each) => each in owner))
    owner[name] = new Proxy(owner[name], {
      apply: (real, self, [path, ...rest]) =>
        real.call(
          self,
          typeof path === 'string' && LINUX_ONLY.test(path) ? `/missing${path}` : path,
          ...rest,
        ),
    });
