//go:build linux

package data_test

import (
	"bytes"
	"encoding/json"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/cluster"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/reconciler/node"
	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/compat/surface"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

// nodes calls check for a copy of each recorded node's folder.
func nodes(t *testing.T, check func(t *testing.T, cluster, id, dir string)) {
	t.Helper()
	for _, name := range data.Clusters() {
		dir := t.TempDir()
		data.Unpack(t, name, dir)
		settings, err := filepath.Glob(filepath.Join(dir, "*", "appsettings.json"))
		if err != nil || len(settings) != data.Options(name).Nodes {
			t.Fatal(settings, err)
		}
		for _, file := range settings {
			folder := filepath.Dir(file)
			t.Run(name+"/"+filepath.Base(folder), func(t *testing.T) { check(t, name, filepath.Base(folder), folder) })
		}
	}
}

// The log and the snapshots of the released build lead to exactly the same state as in that build (I11).
func TestDataDirectoriesHoldTheSameState(t *testing.T) {
	nodes(t, func(t *testing.T, name, id, dir string) {
		directory := filepath.Join(dir, "cluster")
		recovered, err := cluster.Recover(id, directory, "127.0.0.1:7701", slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		want := data.File(t, name, id+".snap")
		info, err := fsm.ReadSnapshotInfo(bytes.NewReader(want))
		if err != nil {
			t.Fatal(err)
		}
		if recovered.AppliedIndex != info.Index || recovered.StateHash != info.StateHash || recovered.ClusterID != info.ClusterID {
			t.Errorf("the directory holds %+v, the released build read %+v", recovered, info)
		}
		got, err := data.NewestSnapshot(directory)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, want) {
			t.Error("the state is another than the released build read")
		}
	})
}

// Backups of the released builds are read completely, with their data files. If they are written again, the bytes are the same.
func TestSnapshotsAreReadWhole(t *testing.T) {
	for _, name := range data.Clusters() {
		saved := data.File(t, name, "backup.snap")
		state, err := fsm.ReadSnapshot(bytes.NewReader(saved))
		if err != nil {
			t.Fatal(name, err)
		}
		files := dataFilesOf(t, saved)
		var again bytes.Buffer
		err = fsm.WriteBackup(&again, state, func(w io.Writer, file *fsm.DataFile) error {
			_, err := w.Write(files[file.SHA256])
			return err
		})
		if err != nil {
			t.Fatal(name, err)
		}
		if !bytes.Equal(again.Bytes(), saved) {
			t.Errorf("%s: something of the snapshot is lost or changed", name)
		}
	}
}

// dataFilesOf returns the data files in a backup, by their hashes.
func dataFilesOf(t *testing.T, backup []byte) map[string][]byte {
	t.Helper()
	files := map[string][]byte{}
	_, err := fsm.ReadBackup(bytes.NewReader(backup), func(hash string, _ int64, content io.Reader) (err error) {
		files[hash], err = io.ReadAll(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// Each line of the released build's journals is read with all its fields.
func TestJournalsAreReadWhole(t *testing.T) {
	nodes(t, func(t *testing.T, _, _, dir string) {
		journal, err := os.ReadFile(filepath.Join(dir, "cluster", "journal.jsonl"))
		if err != nil || len(journal) == 0 {
			t.Fatal(len(journal), err)
		}
		for line := range bytes.Lines(journal) {
			entry, err := node.ParseEntry(line)
			if err != nil {
				t.Fatal(err)
			}
			again, err := json.Marshal(entry)
			if err != nil {
				t.Fatal(err)
			}
			for _, lost := range surface.Missing("", decode(t, line), decode(t, again)) {
				if lost != ".checksum" {
					t.Errorf("%s: %s is lost", bytes.TrimSpace(line), lost)
				}
			}
		}
	})
}

func decode(t *testing.T, content []byte) (value any) {
	t.Helper()
	if err := json.Unmarshal(content, &value); err != nil {
		t.Fatalf("%v in %s", err, content)
	}
	return value
}
