#!/usr/bin/env bash
# Unpacks Debian 13's Wine 10 in the current folder, as bin/wine and bin/wineserver. It needs patchelf.
# Node.js 26 does not start under Debian 12's Wine 8. The machine's own packages and lists stay as they are.
set -euo pipefail

source /etc/os-release
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $VERSION_CODENAME" | sed -n 1p)
mkdir -p apt/lists/partial bin
(
  cd apt
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >sources.list
  own=(-o Dir::State="$PWD" -o Dir::Cache="$PWD" -o Dir::Etc::SourceList="$PWD/sources.list" -o Dir::Etc::SourceParts=-)
  apt-get -qq "${own[@]}" update
  # Wine's other libraries are for windows, sound and devices.
  apt-get -qq "${own[@]}" download wine wine64 libwine libz-mingw-w64 libunwind8 libc6
)
for package in apt/*.deb; do dpkg-deb -x "$package" .; done
rm -rf apt

# Wine 10 needs the newer C library. Unlike a RUNPATH, an RPATH also holds for the libraries that Wine loads later.
libraries=$PWD/usr/lib/x86_64-linux-gnu
patchelf --set-interpreter "$libraries/ld-linux-x86-64.so.2" --force-rpath --set-rpath "$libraries" usr/lib/wine/wine{,server}64

# Debian's script of this name would start the machine's own server.
ln -sf wineserver64 usr/lib/wine/wineserver
# The server looks for its code pages in wine/wine/nls.
ln -s . usr/share/wine/wine

# As libwine's install script does: Wine takes a DLL for its own by this mark.
zlib=$libraries/wine/x86_64-windows/zlib1.dll
cp usr/x86_64-w64-mingw32/lib/zlib1.dll "$zlib"
printf 'Wine builtin DLL' | dd of="$zlib" bs=32 seek=2 conv=sync,notrunc status=none

# No link, since Wine starts itself again by the name that it was called by.
printf '#!/bin/sh\nexec %q "$@"\n' "$PWD/usr/lib/wine/wine64" >bin/wine
chmod +x bin/wine
ln -s ../usr/lib/wine/wineserver bin/wineserver
bin/wine --version
