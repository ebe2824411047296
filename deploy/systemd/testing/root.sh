#!/usr/bin/env bash
# Creates the root of a Debian host with systemd, an SSH server, nginx, PostGIS, and an operator who has sudo: root.sh TAR.
# SUITE is a release other than bookworm, and MIRROR another mirror.
set -euo pipefail
tarball=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
dir=$work/root

debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,sudo,openssh-server,openssh-client,git,curl,procps,nginx,openssl,jq,tcsh \
  "${SUITE:-bookworm}" "$dir" ${MIRROR:+"$MIRROR"} >"$work/log" || {
  tail -n 20 "$work/log" >&2
  exit 1
}
# debootstrap cannot resolve virtual packages. With this policy, no package starts its server.
printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$dir/usr/sbin/policy-rc.d"
chroot "$dir" sh -c 'apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends postgresql-postgis' >"$work/log" 2>&1 || {
  tail -n 20 "$work/log" >&2
  exit 1
}
rm "$dir/usr/sbin/policy-rc.d"
chroot "$dir" systemctl --quiet disable nginx postgresql # each runs on one host only
# The SSH server of the Git host accepts the user git.
for user in admin git; do chroot "$dir" useradd -m -s /bin/bash "$user"; done
echo 'admin ALL=(ALL) NOPASSWD: ALL' >"$dir/etc/sudoers.d/admin"
rm -rf "$dir"/var/cache/apt/archives/*.deb "$dir"/var/lib/apt/lists/* "$dir"/usr/share/{doc,man,locale}/*
tar -C "$dir" --numeric-owner -cf "$tarball" .
