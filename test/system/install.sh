#!/usr/bin/env bash
# Installs the Debian packages that the tests in this folder need. Needs root and a network.
set -euo pipefail

packages=(
  git make curl jq sqlite3 unzip openssl openssh-server openssh-client prometheus systemd util-linux mount e2fsprogs strace wrk iproute2 nftables
  postgresql-15 postgresql-15-postgis-3 chromium pgbouncer debootstrap rpm gdal-bin libreoffice-calc-nogui nginx haproxy exim4-daemon-light python3-owslib python3-qgis libjs-leaflet
  eslint node-typescript cgi-mapserver p7zip-full zip git-lfs python3-xlwt osmium-tool qgis-common
  python3-grpcio python3-protobuf protobuf-compiler protobuf-compiler-grpc libprotobuf-dev flake8 mypy python3-typeshed ansible-core
  mkdocs mkdocs-material graphviz
)
missing=()
for package in "${packages[@]}"; do
  dpkg-query -W -f='${Status}' "$package" 2>/dev/null | grep -q 'install ok installed' || missing+=("$package")
done
if ((${#missing[@]} == 0)); then
  exit 0
fi
export DEBIAN_FRONTEND=noninteractive
# The tests start servers of their own: the package need not make one on the standard port.
mkdir -p /etc/postgresql-common/createcluster.d
echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/honua.conf
apt-get update -qq
apt-get install -y -qq --no-install-recommends "${missing[@]}"
