#!/usr/bin/env bash
# killing-ssh.sh WHEN HOST COMMAND is an ssh that kills its caller once before each command that changes a host, and once
# "during" or "after" it. It records these points in the folder kills, and all arguments in the file arguments.
set -euo pipefail
when=$1
shift
echo "$*" >>arguments
case $2 in
  *" sh upload "*) point=kills/$1-upload ;;
  *" sh change "*) point=kills/$1-change ;;
  *) exec ssh "$@" ;;
esac

if mkdir "$point-before" 2>/dev/null; then
  kill -KILL $PPID
elif ! mkdir "$point-$when" 2>/dev/null; then
  exec ssh "$@"
elif [[ $when == during ]]; then
  timeout -s KILL 1 ssh "$@" || true
  kill -KILL $PPID
else
  ssh "$@"
  kill -KILL $PPID
fi
