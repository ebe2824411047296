# Runs the commands of one honua cluster apply as root: sh -c SCRIPT sh DIRECTORY LEASE TEMPORARY_FILE...
# It decides nothing, so it serves hosts with the binary of any release, or with none.
#
# A request is a line "SIZE COMMAND", followed by SIZE bytes of input. COMMAND is in base64. The response is one line of
# JSON. An empty line is a heartbeat: the session ends, and releases its lock, after LEASE seconds of silence.
set -u
export PATH="$PATH:/usr/sbin:/sbin" LC_ALL=C TZ=UTC
directory=$1 lease=$2
shift 2

# The greeting has a prefix, because a login shell may print other lines first.
greet() { printf '\nhonua-session {"missing": "%s"}\n' "$1"; }
encode() { base64 <"$work/$1" | tr -d '\n'; }

for tool in base64 flock head mkdir mktemp rm timeout tr wc; do
  command -v "$tool" >/dev/null || {
    greet "$tool"
    exit 1
  }
done
mkdir -p -m 700 "$directory" && work=$(mktemp -d "$directory/session.XXXXXX") || exit 1
# The command "flock -n 8" takes the lock. Commands inherit it, so it lasts until the last one has finished.
exec 8>"$directory/lock"
trap 'rm -rf "$work"; ! flock -n 8 || rm -f "$@"' EXIT
trap 'exit 1' HUP INT PIPE TERM
greet ''

while request=$(timeout "$lease" sh -c 'read -r line && echo "$line"'); do
  [ -n "$request" ] || continue
  size=${request%% *}
  # A command starts only with its whole input, and writes to files, so a lost connection does not end it halfway.
  timeout "$lease" head -c "$size" >"$work/input"
  [ "$(wc -c <"$work/input")" -eq "$size" ] || exit 1
  sh -c "$(echo "${request#* }" | base64 -d)" <"$work/input" >"$work/stdout" 2>"$work/stderr"
  status=$?
  printf '{"status": %d, "stdout": "%s", "stderr": "%s"}\n' "$status" "$(encode stdout)" "$(encode stderr)"
done
