#!/usr/bin/env bash
# Usage: bash test/portability/likeMacos.sh [jest's arguments]
#
# Runs jest on Linux under those conditions of macOS that can be had there: no /proc, a long TMPDIR behind a link, only
# the programs that a Mac has, and a plain user. The kernel and the file system remain those of Linux.
set -euo pipefail
cd "$(dirname "$0")/../.."

# The programs of every Mac, then two optional ones. A test that starts another program does not find it.
PROGRAMS='awk basename bash cat chmod chown cmp cp curl cut date dd df diff dirname du echo env false find git grep gzip
  head id kill ln ls mkdir mkfifo mktemp mv openssl pgrep printf ps readlink rm rmdir sed seq sh sleep sort stty tail tar
  tee test touch tr true uname wc xargs zsh
  nginx tmux'
# /var/folders/xx/<30 characters>/T has 48 bytes, and the path of a socket may have 4 bytes more on Linux than on macOS.
TMPDIR_BYTES=52
NOBODY=65534

place=$(mktemp -d /tmp/mokka-macos-XXXXXX)
trap 'rm -rf "$place"' EXIT
mkdir -p "$place"/{bin,linux,home,private/var}

ln -s private/var "$place/var"
temporary=$place/var/
while [ "${#temporary}" -lt "$TMPDIR_BYTES" ]; do temporary+=T; done
mkdir "$temporary"

for name in $PROGRAMS; do
  program=$(type -P "$name") || continue
  if [ -f "test/portability/programs/$name" ]; then
    ln -s "$program" "$place/linux/$name"
    install -m 755 "test/portability/programs/$name" "$place/bin"
  else
    ln -s "$program" "$place/bin"
  fi
done
cp test/portability/withoutLinuxFiles.cjs "$place"

node=$(node -p process.execPath)
npm=$(dirname "$(realpath "$(type -P npm)")")/..
checkout=$PWD
as_user=()
if [ "$(id -u)" -eq 0 ]; then
  # The plain user gets copies: the originals may be in root's home, and stay root's.
  node scripts/build
  mkdir -p "$place"/node/{bin,lib}
  cp "$node" "$place/node/bin/node"
  # conda-forge's build loads its libraries from ../lib.
  ldd "$node" | sed -n 's|.* => \(.*/bin/\.\./lib/.*\) (.*|\1|p' | xargs -r -d '\n' cp -t "$place/node/lib"
  cp -RL "$npm" "$place/npm"
  cp -a . "$place/checkout"
  node=$place/node/bin/node npm=$place/npm checkout=$place/checkout
  rm -f "$checkout"/test-results*.json
  chown -hR "$NOBODY:$NOBODY" "$place"
  as_user=(setpriv --reuid "$NOBODY" --regid "$NOBODY" --clear-groups)
fi
ln -s "$node" "$place/bin/node"
ln -s "$npm/bin/npm-cli.js" "$place/bin/npm"
ln -s "$npm/bin/npx-cli.js" "$place/bin/npx"

status=0
(
  cd "$checkout"
  ulimit -Sn 256
  # A new HOME has no note that npm has looked for its update.
  exec "${as_user[@]}" env PATH="$place/bin" LINUX_PROGRAMS="$place/linux" HOME="$place/home" SHELL="$place/bin/bash" \
    TMPDIR="$temporary/" NODE_OPTIONS="--require $place/withoutLinuxFiles.cjs" npm_config_update_notifier=false \
    node node_modules/jest/bin/jest.js "$@"
) || status=$?
if [ "$checkout" != "$PWD" ]; then find "$checkout" -maxdepth 1 -name 'test-results*.json' -exec cp {} . \;; fi
exit "$status"
