# Runs as root on a node's host: sh -c SCRIPT sh COMMAND ARGUMENT... It works with the binaries of all releases.
set -eu
PATH=$PATH:/usr/sbin:/sbin
etc=/etc/honua
run=/run/honua-apply
settings=$etc/appsettings.Production.json
binary=/usr/local/bin/honua
packaged=
if [ -e /usr/bin/honua ] && [ -e /usr/lib/systemd/system/honua.service ]; then
  binary=/usr/bin/honua
  packaged=yes
fi

unit() { TZ=UTC systemctl show honua -p "$1" --value; }
digest() { sha256sum <"$1" | cut -c 1-64; }

# runs_binary succeeds if the node's process is from the installed binary.
runs_binary() {
  pid=$(unit MainPID)
  [ "$pid" != 0 ] || return 1
  # In a container, even root may not look at the processes of other users.
  running=$(stat -L -c %d:%i "/proc/$pid/exe" 2>/dev/null ||
    setpriv --reuid honua --regid honua --clear-groups stat -L -c %d:%i "/proc/$pid/exe" 2>/dev/null || true)
  if [ -n "$running" ]; then
    [ "$running" = "$(stat -L -c %d:%i $binary)" ]
  else
    [ ! -e $binary.untried ]
  fi
}

# A command outlives the run that was killed, so the next one waits for it.
serialize() {
  mkdir -p -m 700 $run
  exec 9>$run/command
  flock -w 600 9
}

# loaded_settings prints the path of the settings with which the process started, if they are known.
loaded_settings() {
  [ "$(unit ActiveState)" = active ] || return 0
  copy=$run/loaded-$(unit InvocationID)
  if [ -e "$copy" ]; then
    echo "$copy"
  elif [ -e $settings ] && [ "$(stat -c %Y $settings)" -le "$(date -d "$(unit ExecMainStartTimestamp)" +%s)" ]; then
    echo $settings
  fi
}

save_loaded_settings() {
  cp $settings $run/loaded.new
  mv $run/loaded.new "$run/loaded-$(unit InvocationID)"
}

# Facts have a prefix, because a login shell may print other lines.
emit() { echo "honua-fact $1 $(base64 | tr -d '\n')"; }
fact() { printf %s "$2" | emit "$1"; }
file() { [ ! -e "$2" ] || emit "$1" <"$2"; }

inspect() {
  [ ! -d $run ] || serialize
  fact machine "$(uname -sm)"
  if [ -d /run/systemd/system ]; then
    fact service "$(unit ActiveState)"
    file loaded-settings "$(loaded_settings)"
    [ "$(unit MainPID)" = 0 ] || runs_binary || fact runs-old-binary yes
  fi
  [ -z "$packaged" ] || fact packaged yes
  if [ -e $binary ]; then
    fact binary "$(digest $binary)"
    $binary version -o json 2>/dev/null | emit version
  fi
  [ ! -e /var/honua/cluster/raft.db ] || fact log yes
  [ ! -e $run/reload ] || fact reload-pending yes
  file incarnation /var/honua/cluster/incarnation
  file settings $settings
  file received-settings $etc/.received-settings.json
  file received-node $etc/.received-node.json
  [ ! -e $etc/.received-settings.json ] || fact received-at "$(stat -c %Y $etc/.received-settings.json)"
  file ca $etc/tls/ca.pem
  file certificate $etc/tls/node.pem
  [ ! -e $etc/honua.env ] || sed -n 's/^ *\([A-Za-z0-9_]*__[^= ]*\) *=.*/\1/p' $etc/honua.env | emit variables
  for name; do
    [ ! -e "$name" ] || fact "digest:$name" "$(digest "$name")"
  done
  fact complete yes
}

# lock holds the host's lock until standard input ends, or is silent for a minute.
lock() {
  mkdir -p -m 700 $run
  exec 8>$run/lock
  flock -w 3 8 || exit 75
  echo honua-locked
  while [ -n "$(timeout 60 head -c 1)" ]; do :; done
}

# upload DIGEST stores the binary on standard input beside the installed one.
upload() {
  serialize
  mkdir -p /usr/local/bin
  cat >$binary.upload
  chmod 755 $binary.upload
  [ "$(digest $binary.upload)" = "$1" ] && $binary.upload version >/dev/null && sync $binary.upload && return
  rm $binary.upload
  echo "the uploaded binary is incomplete, or does not run on this host" >&2
  exit 1
}

# swap keeps the last binary that has run as honua.previous. One that never started does not replace it.
swap() {
  if [ -e $binary ] && { [ ! -e $binary.untried ] || runs_binary; }; then
    ln -f $binary $binary.previous
  fi
  : >$binary.untried
  mv $binary.upload $binary
}

# started records that a new process has the present binary and settings.
started() {
  rm -f $run/reload $run/loaded-* $binary.untried
  save_loaded_settings
}

# change ACTION... -- FLAG... performs actions in their order. The flags are those of honua node install.
change() {
  serialize
  actions=
  while [ "$1" != -- ]; do
    actions="$actions $1"
    shift
  done
  shift
  for action in $actions; do
    case $action in
      stop) systemctl stop honua ;;
      swap) swap ;;
      expect-reload) : >$run/reload ;;
      install)
        [ "$(loaded_settings)" != $settings ] || save_loaded_settings
        was=$(unit MainPID)
        cat | $binary node install /dev/stdin "$@" # the pipe can be opened by its name, whatever sshd provides
        [ "$was" != 0 ] || started
        ;;
      reload)
        systemctl reload honua
        rm -f $run/reload
        ;;
      restart)
        systemctl restart honua
        started
        ;;
    esac
  done
}

case $1 in
  change)
    # The output is held back, so that a lost connection does not end the actions halfway.
    set +e
    output=$(set -e; "$@" 2>&1)
    status=$?
    printf '%s\n' "$output" >&2
    exit $status
    ;;
  *) "$@" ;;
esac
