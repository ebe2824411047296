package cluster

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/syntax/uuid"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// If a node cannot write an entry or its term, it leaves the cluster and its process goes on. The others go on too, and the
// node has acknowledged nothing that it lacks (I3, I15). It takes part again after a new start.
func TestLeavesWhenItsDiskFails(t *testing.T) {
	for name, write := range map[string]func(l *lab, m *machine){
		"an entry": func(l *lab, m *machine) { _, _ = l.leader().node.Propose(l.t.Context(), poll(uuid.NewV4())) },
		"its term": func(l *lab, m *machine) { _ = l.leader().node.Transfer(l.t.Context(), nil, "") },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				var ms []*machine
				for i, id := range []string{"a", "b", "c"} {
					m := l.machine(id)
					m.disk, m.cfg.Outlives = newFrailDisk(rand.New(rand.NewPCG(1, uint64(i)))), true
					ms = append(ms, m.start())
				}
				l.settle(ms...)
				m := l.followers()[0]
				m.disk.fail()
				write(l, m)
				select {
				case err := <-m.done:
					if !errors.Is(err, ErrDiskFailed) || m.disk.gaveUp.Load() {
						l.t.Fatalf("it ends with %v", err)
					}
				case <-time.After(10 * time.Second):
					l.t.Fatal("it does not leave")
				}
				m.cancel = nil
				l.eventually(10*time.Second, "the others have a leader", func() bool { return l.leader() != nil && l.leader() != m })
				l.leader().mustPropose(uuid.NewV4())

				disk := m.disk
				m.disk, m.cfg.Aside = nil, "the disk is full"
				m.start()
				conn, err := l.leader().node.Conn(m.cfg.NodeID)
				if err != nil {
					l.t.Fatal(err)
				}
				_, err = pb.NewPeerServiceClient(conn).GetReadIndex(l.t.Context(), &pb.GetReadIndexRequest{}, grpc.WaitForReady(true))
				if reason := AsideReason(err); reason != "the disk is full" {
					l.t.Errorf("others are told %q: %v", reason, err)
				}
				if _, err := m.node.Linearize(l.t.Context()); !errors.Is(err, ErrNoLeader) {
					l.t.Errorf("a read that needs the cluster: %v", err)
				}
				if err := m.stop(); err != nil {
					l.t.Fatal(err)
				}

				m.disk, m.cfg.Aside = disk, ""
				m.start()
				l.settle(m)
				l.eventually(10*time.Second, "it has what it missed", func() bool {
					return m.node.Store().State().Index() == l.leader().node.Store().State().Index()
				})
			})
		})
	}
}

// What is left of a log that was set aside is its newest snapshot, without what was removed.
func TestSnapshotsThatWereSetAside(t *testing.T) {
	plain := initialised(t)
	uploading := initialised(t)
	part := &pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{UploadId: "u", Digest: strings.Repeat("0", 64), Total: 2, RawSize: 9, Data: []byte("part")}}}
	if got := uploading.Apply(entry(t, 2, part)).(applied); got.err != nil || got.result.Err() != nil {
		t.Fatal(got.err, got.result.Err())
	}
	for name, test := range map[string]struct {
		states   []*adapter // the oldest first
		kept     int
		rewrites bool
	}{
		"nothing was removed": {[]*adapter{plain, plain}, 2, false}, "the older one has it": {[]*adapter{uploading, plain}, 1, false}, "the newer one has it": {[]*adapter{plain, uploading}, 1, true},
	} {
		t.Run(name, func(t *testing.T) {
			disk, err := storage.Open(t.TempDir(), quiet().log, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer disk.Close()
			var newest string
			for i, a := range test.states {
				_, transport := raft.NewInmemTransport("")
				sink, err := disk.Snapshots.Create(1, uint64(i+5), 1, raft.Configuration{}, 1, transport)
				if err != nil {
					t.Fatal(err)
				}
				if err := (snapshot{a.store.State()}).Persist(sink); err != nil {
					t.Fatal(err)
				}
				newest = sink.ID()
			}
			if err := cleanSnapshots(disk, fsm.RemovedData{}); err != nil {
				t.Fatal(err)
			}
			left, err := disk.Snapshots.List()
			if err != nil || len(left) != test.kept || left[0].Index != 6 || (left[0].ID != newest) != test.rewrites {
				t.Fatalf("%d are left, %v", len(left), err)
			}
			if state, err := readAside(disk, left[0].ID); err != nil || state.Upload("u") != nil {
				t.Errorf("it still has what was removed: %v", err)
			}
		})
	}
}

// What cannot be cleaned is named, so that people can delete it.
func TestLogsAsideThatCannotBeCleaned(t *testing.T) {
	n := quiet()
	n.cfg.DataDirectory = t.TempDir()
	if err := n.eraseAside(t.Context(), fsm.New()); err != nil {
		t.Errorf("nothing is there: %v", err)
	}
	folder := filepath.Join(n.cfg.DataDirectory, identity.RejoinFolder+"x")
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(folder, storage.LogFile), []byte("garbage"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := n.eraseAside(t.Context(), fsm.New()); !errors.Is(err, ErrDataDirectory) || !strings.Contains(err.Error(), folder) {
		t.Errorf("%v", err)
	}
}
