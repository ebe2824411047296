package recovery

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// damageIndex changes a word in the index that has it, as a disk would: in place, and without changing the file's time.
func damageIndex(t *testing.T, n *harness.Node, word string) {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(n.Dir, "cluster", "index", "*.index"))
	for _, path := range paths {
		content, _ := os.ReadFile(path) // an index of an earlier version may have been pruned
		at := bytes.Index(content, []byte(word))
		if at < 0 {
			continue
		}
		info, statErr := os.Stat(path)
		file, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err = errors.Join(statErr, err); err != nil {
			t.Fatal(err)
		}
		_, err = file.WriteAt([]byte("X"), int64(at))
		if err = errors.Join(err, file.Close(), os.Chtimes(path, time.Time{}, info.ModTime())); err != nil {
			t.Fatal(err)
		}
		return
	}
	t.Fatalf("none of the indexes %q has %q", paths, word)
}

// I6: a served index that is damaged silently is rebuilt, in the background and on request. What clients have cached of it
// is no longer valid.
func TestDamagedIndexIsRebuilt(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1})
	node := c.Nodes[0]
	deployCity(c, "Aosta")
	etag := func() string {
		r, err := node.Get(t.Context(), "/ogc/collections/cities/items?f=json")
		if err != nil {
			t.Fatal(err)
		}
		return r.Header.Get("Etag")
	}
	before := etag()
	c.StopReader("the only index is damaged")
	damageIndex(t, node, "Aosta")
	harness.Eventually(t, time.Minute, func() error { return showsCity(t, node, "Aosta") })
	if after := etag(); after == before {
		t.Errorf("the ETag is still %q", after)
	}

	damageIndex(t, node, "Aosta")
	out := c.CLI("environment", "drift", development).Expect(t, 0).Out
	if err := showsCity(t, node, "Aosta"); err != nil {
		t.Errorf("%v, after:\n%s", err, out)
	}
}
