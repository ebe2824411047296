//go:build unix

package clusterdir

import (
	"os"
	"testing"
)

func TestExtraFilesAreLimitedTo4MiBInTotal(t *testing.T) {
	const limit = 4 << 20
	const variables = "A=1\n"
	path, _ := newDirectory(t)
	dir := open(t, path)
	writeExtra(t, dir, "honua.env", variables)
	writeExtra(t, dir, "files/a", "")
	writeExtra(t, dir, "files/db/b", "")
	check(t, os.Truncate(dir.file("files/a"), limit/2))
	for total, fits := range map[int]bool{limit - 1: true, limit: true, limit + 1: false} {
		check(t, os.Truncate(dir.file("files/db/b"), int64(total-limit/2-len(variables))))
		if _, err := dir.Archive(dir.Nodes[0]); (err == nil) != fits {
			t.Errorf("%d bytes: %v", total, err)
		}
	}
}
