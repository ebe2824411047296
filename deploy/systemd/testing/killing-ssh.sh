#!/usr/bin/env bash
# killing-ssh.sh WHEN HOST COMMAND is an ssh that kills its caller once before each upload and each change of a host, and
# once "during" or "after" it. With "stall", it kills the caller in an upload, and the host never learns of that.
# It records these points in the folder kills, and all arguments, also of the commands on the host, in the file arguments.
set -euo pipefail
when=$1 host=$2 caller=$PPID
shift
echo "$*" >>arguments

kill_caller() {
  kill -KILL "$caller"
  exit
}

# relay passes on the script and the requests of a session. session.sh in package clusterapply describes them.
relay() {
  local line size command point due='' input=kills/$host.input
  while IFS= read -r line; do
    printf '%s\n' "$line"
    [[ $line != *undo.json ]] || break # the last argument of the script
  done
  while read -r size command; do
    [[ -z $due ]] || kill_caller
    [[ -n $size ]] || { echo; continue; }
    head -c "$size" >"$input"
    point=''
    case $(base64 -d <<<"$command" | tee -a arguments) in
      *'cat >>'*) point=kills/$host-upload ;;
      *'node step') ! grep -q '"operation":"apply"' "$input" || point=kills/$host-change ;;
    esac
    if [[ -n $point && $when == stall ]]; then
      echo "$size $command"
      head -c 1000 "$input"
      kill -KILL "$caller"
      exec sleep 120
    fi
    [[ -z $point ]] || ! mkdir "$point-before" 2>/dev/null || kill_caller
    echo "$size $command"
    cat "$input"
    [[ -n $point ]] && mkdir "$point-$when" 2>/dev/null || continue
    due=yes
    [[ $when != during ]] || { sleep 1; kill_caller; }
  done
}

exec 3<&0
exec ssh "$@" < <(relay <&3 2>/dev/null)
