# The reader's values for the chart, to be sourced by test.sh, whose functions they use.

# documented_values MARK: prints the guide's block with this mark.
documented_values() { sed -n "/^\`\`\`yaml $1\$/,/^\`\`\`\$/p" "$page" | grep -v '^```'; }

set_value() { # set_value KEY YAML: sets a top-level key that the guide's blocks do not have
  sed -i "/^$1: /d" "$values"
  echo "$1: $2" >>"$values"
}

# apply_values upgrades the release as the guide says, and waits for its pods.
apply_values() {
  reader "$(documented 'kubernetes upgrade')" >"$work/said" 2>&1 || { cat "$work/said" >&2; fail 'the release is not upgraded'; }
}
