#!/usr/bin/env bash
# Lints the release bot and the hooks of the manual's website, and checks their types, the bot's against the API's messages.
# test/system/install.sh installs the tools.
set -euo pipefail
cd "$(dirname "$0")/../.."
bot=deploy/release-bot/release_bot.py

/usr/bin/flake8 --max-line-length 125 "$bot" internal/tools/site

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
protoc -I proto --pyi_out="$work" proto/honua/gitops/v1/*.proto
# Debian has no types for grpc and the generated clients. The generated messages are used, but not checked themselves.
cat >"$work/mypy.ini" <<'INI'
[mypy]
strict = True
warn_return_any = False
[mypy-grpc,honua.*]
ignore_missing_imports = True
ignore_errors = True
INI
MYPYPATH=$work /usr/bin/mypy --config-file "$work/mypy.ini" --cache-dir /dev/null "$bot"
/usr/bin/mypy --config-file "$work/mypy.ini" --cache-dir /dev/null --follow-imports silent internal/tools/site
