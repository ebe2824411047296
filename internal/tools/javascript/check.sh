#!/usr/bin/env bash
# Lints the JavaScript of the console and of the manual's website, and checks its JSDoc types. It needs Debian's packages eslint and node-typescript.
# The files in unchecked.txt are older than these checks: add none there. tsc finds undefined names, so ESLint does not.
set -euo pipefail
tools=$(cd "$(dirname "$0")" && pwd)
cd "$tools/../../../api/console/static"
export NODE_PATH=/usr/share/nodejs # a Node.js from elsewhere does not look there

mapfile -t files < <(find . -name '*.js' -printf '%P\n' | grep -vxFf "$tools/unchecked.txt" | sort)
files+=("$tools/../site/theme/assets/disk-search.js")
/usr/bin/eslint --no-eslintrc --no-ignore --format unix --config "$tools/eslint.json" "${files[@]}"

# tsc checks every file that is imported. In a copy, the unchecked ones tell it to only take their types.
copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
cp -r . "$copy"
cd "$copy"
xargs sed -i '1i // @ts-nocheck' <"$tools/unchecked.txt"
/usr/bin/tsc --allowJs --checkJs --strict --noEmit --skipLibCheck --target es2022 --module es2022 --moduleResolution node "${files[@]}"
echo "${#files[@]} JavaScript files are checked"
