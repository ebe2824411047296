#!/bin/sh
# Runs after an installation or an upgrade. Debian passes "configure" and the earlier version, and RPM passes the number
# of installed versions.
set -e
case "$1" in
  configure) before=$2 ;;
  1) before='' ;;
  2) before=installed ;;
  *) exit 0 ;;
esac

getent group honua >/dev/null || groupadd --system honua
getent passwd honua >/dev/null ||
  useradd --system --gid honua --home-dir /var/honua --no-create-home --shell /usr/sbin/nologin --comment 'Honua GitOps' honua
for directory in /var/honua /var/honua/.ssh /var/honua/gitops-repo /var/honua/deployments /var/honua/approvals /var/honua/cluster /var/honua/data; do
  [ -d "$directory" ] || install -d -m 0700 -o honua -g honua "$directory"
done
for directory in /etc/honua /etc/honua/tls; do
  [ -d "$directory" ] || install -d -m 0750 -o root -g honua "$directory"
done
[ -e /etc/honua/honua.env ] || install -m 0600 /dev/null /etc/honua/honua.env

if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi
if [ -e /etc/systemd/system/honua.service ] && [ ! -L /etc/systemd/system/honua.service ]; then
  echo 'honua: /etc/systemd/system/honua.service, made by install.sh, hides the unit of this package.'
  echo '       To run the packaged program, remove it and /usr/local/bin/honua, then: sudo systemctl daemon-reload'
fi
if [ -n "$before" ]; then
  # All nodes of a cluster may be upgraded at the same moment. If each restarted then, all of them would be away
  # together.
  cat <<'TEXT'
honua: no node was restarted; a node runs the version before until it is. When the package is upgraded on every
       host, restart the nodes one after another:

         honua cluster rolling-restart --command 'ssh "$HONUA_HOST" sudo systemctl restart honua'

TEXT
else
  cat <<'TEXT'
honua: try a cluster on this machine, as any user:  honua dev
       To install a node from the archive that honua cluster init wrote:  sudo honua node install ARCHIVE
       Or write /etc/honua/appsettings.Production.json; /usr/share/doc/honua/appsettings.example.json
       is a beginning. Then: sudo systemctl enable --now honua
TEXT
fi
