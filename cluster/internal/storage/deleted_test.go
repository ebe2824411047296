package storage

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
)

// I3: a deleted log may be recreated only if the newest snapshot still exists. An older snapshot is not enough, because
// the log entries between the two snapshots may have been compacted away.
func TestDeletedLogIsWrittenAgainOnlyIfItsNewestSnapshotIsLeft(t *testing.T) {
	for deleted, wantRewritten := range map[uint64]bool{3: true, 5: false} {
		dir := t.TempDir()
		d := openDisk(t, dir)
		folders := map[uint64]string{}
		for index := uint64(1); index <= 6; index++ {
			if err := d.Log.StoreLog(command(index, "an entry")); err != nil {
				t.Fatal(err)
			}
		}
		for _, index := range []uint64{3, 5} {
			_, transport := raft.NewInmemTransport("")
			sink, err := d.Snapshots.Create(1, index, 1, raft.Configuration{Servers: []raft.Server{{ID: "node1", Address: "10.0.0.1:7701"}}}, 1, transport)
			if err != nil {
				t.Fatal(err)
			}
			if err := sink.Close(); err != nil {
				t.Fatal(err)
			}
			folders[index] = filepath.Join(dir, SnapshotFolder, sink.ID())
		}
		if err := errors.Join(os.Remove(filepath.Join(dir, LogFile)), os.RemoveAll(folders[deleted])); err != nil {
			t.Fatal(err)
		}
		rewritten, err := d.KeepLogFile(func() bool { return true })
		if rewritten != wantRewritten || (err == nil) != wantRewritten {
			t.Errorf("without the snapshot at %d, rewritten is %t: %v", deleted, rewritten, err)
		}
		_ = d.Close() // one of the disks has failed
	}
}
