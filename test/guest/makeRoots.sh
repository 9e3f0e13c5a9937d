#!/usr/bin/env bash
# Makes two Debian file systems with Node.js 26 in the current folder. It needs root, debootstrap and micromamba.
#   system  the guest, with a kernel, systemd and Docker
#   image   what the guest uses in place of the Dockerfile's base image, which it cannot pull
set -euo pipefail

source /etc/os-release
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $VERSION_CODENAME" | sed -n 1p)
mkdir packages
bootstrap() { debootstrap --variant=minbase --cache-dir="$PWD/packages" "${@:2}" bookworm "$1" "$mirror"; }
bootstrap image
# No container starts without apparmor. tini is here so that its package is downloaded.
bootstrap system --include=linux-image-cloud-amd64,systemd,systemd-sysv,udev,kmod,iproute2,iptables,apparmor,docker.io,tini,sudo,cron,curl,openssl

micromamba create -q -y -p "$PWD/node" -c conda-forge nodejs=26
micromamba create -q -y -p "$PWD/compose" -c conda-forge docker-compose
install -D compose/bin/docker-compose system/usr/local/lib/docker/cli-plugins/docker-compose

for root in system image; do
  mkdir -p "$root/opt/node/bin"
  cp -a node/lib "$root/opt/node"
  cp -a node/bin/{node,npm,npx} "$root/opt/node/bin"
  ln -s /opt/node/bin/{node,npm,npx} "$root/usr/local/bin"
  rm -rf "$root"/var/cache/apt/archives/*.deb "$root"/var/lib/apt/lists/* "$root"/usr/share/{doc,locale,man}
done

# The Dockerfile installs tini by apt, which finds it in this folder.
install -D packages/tini_*.deb image/opt/packages/tini.deb
(
  cd image/opt/packages
  dpkg-deb --field tini.deb
  printf 'Filename: ./tini.deb\nSize: %s\nSHA256: %s\n' "$(stat -c %s tini.deb)" "$(sha256sum tini.deb | cut -d ' ' -f 1)"
) >image/opt/packages/Packages
echo 'deb [trusted=yes] file:/opt/packages ./' >image/etc/apt/sources.list

echo guest >system/etc/hostname
echo '127.0.0.1 localhost guest' >system/etc/hosts
echo '/dev/vda / ext4 defaults 0 0' >system/etc/fstab
rm -rf packages node compose
