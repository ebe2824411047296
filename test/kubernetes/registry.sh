# A stand-in for the reader's registry, to be sourced by bash. Each node imports the files in $work/images when it starts.

# publish runs the commands on its standard input, in which `docker push` moves an image to such a file.
publish() (
  docker() {
    [[ $1 == push ]] || { command docker "$@"; return; }
    command docker save -o "$work/images/$(basename "$2").tar" "$2"
    command docker rmi "$2" >/dev/null
  }
  eval "$(cat)"
)
