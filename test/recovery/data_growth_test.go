//go:build bulk

package recovery

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Ten versions of the largest allowed file stay within the limit, in the state, on disk and in a backup. The backup can be
// restored, and the newest version is served from it.
func TestManyVersionsOfTheLargestData(t *testing.T) {
	t.Parallel()
	const (
		file = 1 << 20
		all  = 3 << 20
	)
	c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(_ *harness.Node, settings harness.Section) {
		settings["GitOps"].(harness.Section)["Limits"] = harness.Section{"MaxFileBytes": file, "MaxDataBytes": all}
	}})
	random := rand.New(rand.NewPCG(1, 0))
	name := ""
	for range 10 {
		letters := make([]byte, file-400)
		for i := range letters {
			letters[i] = byte('a' + random.IntN(26))
		}
		name = string(letters)
		commitCity(c.Repo, name)
		harness.Eventually(t, harness.DeployWithin, func() error { return showsCity(t, c.Nodes[0], name) })
	}
	var list struct{ Bytes, MaxBytes int64 }
	c.CLI("data", "list", "-o", "json").Expect(t, 0).Decode(t, &list)
	if list.MaxBytes != all || list.Bytes > all || list.Bytes < 2*(file-400) {
		t.Errorf("%d of %d bytes are kept, for files of %d", list.Bytes, list.MaxBytes, file)
	}
	harness.Eventually(t, harness.DeployWithin, func() error {
		if size := sizeOf(t, filepath.Join(c.Nodes[0].Dir, "cluster", "data")); size > all {
			return fmt.Errorf("the data files take %d bytes", size)
		}
		return nil
	})
	backup := filepath.Join(c.Dir, "backup.snap")
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)
	if size := sizeOf(t, backup); size > all+1<<20 {
		t.Errorf("the backup has %d bytes", size)
	}
	other := restoreToNewCluster(t, backup)
	harness.Eventually(t, harness.DeployWithin, func() error { return showsCity(t, other.Nodes[0], name) })
}

// sizeOf returns the bytes of all files in a folder, or of one file.
func sizeOf(t *testing.T, path string) (size int64) {
	t.Helper()
	err := filepath.WalkDir(path, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			size += info.Size()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return size
}

// Data files do not go through the log, neither with their own commit nor with later ones.
func TestTitlesBesideDataAddLittleToTheLog(t *testing.T) {
	t.Parallel()
	const (
		files  = 4
		size   = 300_000
		titles = 20
	)
	c := harness.Start(t, harness.Options{Nodes: 1})
	random := rand.New(rand.NewPCG(1, 0))
	var sources []string
	for i := range files {
		letters := make([]byte, size)
		for i := range letters {
			letters[i] = byte('a' + random.IntN(26))
		}
		c.Repo.Write(fmt.Sprintf("environments/%s/data/%d.geojson", development, i), fmt.Sprintf(
			`{"type":"FeatureCollection","features":[{"type":"Feature","id":1,"properties":{"name":%q},"geometry":null}]}`, letters))
		sources = append(sources, fmt.Sprintf(`{"id":"data%d","type":"GeoJSON","path":"data/%d.geojson"}`, i, i))
	}
	sources = append(sources, `{"id":"files","type":"GeoJSON","connectionString":"cities.geojson"}`)
	c.Repo.Write("environments/"+development+"/datasources.json", `{"datasources":[`+strings.Join(sources, ",")+`]}`)
	c.AwaitServed(development, c.Repo.Commit("Add the data"))
	before, _, err := c.Nodes[0].StateHash(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for i := range titles {
		c.AwaitServed(development, c.Repo.SetTitle(development, fmt.Sprintf("Title %d", i)))
	}
	c.Nodes[0].Stop()
	stored, grown := logBytes(t, c.Nodes[0], before)
	if stored > 64_000 {
		t.Errorf("the data files took %d bytes of the log", stored)
	}
	if limit := titles * 20_000; grown > limit {
		t.Errorf("%d titles took %d bytes of the log, more than %d", titles, grown, limit)
	}
}

// logBytes returns the size of the entries in a stopped node's log, up to an index and after it.
func logBytes(t *testing.T, n *harness.Node, index uint64) (before, after int) {
	t.Helper()
	store, err := raftboltdb.New(raftboltdb.Options{
		Path: filepath.Join(n.Dir, "cluster", "raft.db"), BoltOptions: &bbolt.Options{ReadOnly: true, Timeout: time.Second}, MsgpackUseNewTimeFormat: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	last, err := store.LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	for i := uint64(1); i <= last; i++ {
		var entry raft.Log
		if err := store.GetLog(i, &entry); err != nil {
			t.Fatal(err)
		}
		if i <= index {
			before += len(entry.Data)
		} else {
			after += len(entry.Data)
		}
	}
	return before, after
}
