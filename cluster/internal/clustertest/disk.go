package clustertest

import (
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
)

// slowLog delays the write of storage.Disk.Probe.
type slowLog struct {
	raft.LogStore
	delay *time.Duration
}

// DeleteRange only takes time.
func (l slowLog) DeleteRange(_, _ uint64) error {
	<-time.After(*l.delay)
	return nil
}

// NewDisk returns a disk whose probes take as long as delay says at the time.
func NewDisk(t *testing.T, delay *time.Duration) *storage.Disk {
	t.Helper()
	directory := t.TempDir()
	store, err := raftboltdb.NewBoltStore(filepath.Join(directory, storage.LogFile))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	disk, err := storage.OpenWith(slowLog{store, delay}, store, directory, slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	return disk
}
