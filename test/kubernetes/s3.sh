# s3.example.com, the object storage of the documentation, to be sourced by bash. It is on a host of its own, and has no TLS.

s3_endpoint=http://s3.example.com:9000

object_storage() {
  host s3 10.99.0.4
  start s3 s3 "$programs/s3" 10.99.0.4:9000 backups
}

# newest_upload prints the URL of the newest backup in the bucket, and fails if there is none.
newest_upload() {
  operator "curl -fsS '$s3_endpoint/backups?prefix=honua/'" | grep -o '<Key>[^<]*\.snap<' | sed 's,<Key>,s3://backups/,; s,<$,,' | sort | tail -n 1
}

has_upload_after() { [[ $(newest_upload) > $1 ]]; } # has_upload_after URL

# await_upload waits for a backup that has everything until now. The next one may have begun already, so it takes two.
await_upload() {
  for _ in 1 2; do eventually 'a newer backup is in the bucket' has_upload_after "$(newest_upload)"; done
}
