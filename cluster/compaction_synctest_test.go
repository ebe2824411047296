package cluster

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/compaction"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// dataFile returns the bytes of a data file that cannot be compressed, and its SHA-256.
func dataFile(seed uint64, size int) (content []byte, hash string) {
	random := rand.New(rand.NewPCG(seed, 0))
	content = make([]byte, size)
	for i := range content {
		content[i] = byte(random.Uint32())
	}
	sum := sha256.Sum256(content)
	return content, hex.EncodeToString(sum[:])
}

// storeData stores a data file, as the leader does it.
func (l *lab) storeData(content []byte, hash string) {
	l.t.Helper()
	for offset := 0; offset < len(content); {
		leader := l.awaitLeader()
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		result, err := leader.node.Propose(ctx, Command{Term: leader.node.leading.Load().Number, Payload: &pb.Payload{
			Command: &pb.Payload_StoreData{StoreData: &pb.StoreData{
				Sha256: hash, Size: int64(len(content)), Path: "environments/common/data/a.geojson", Offset: int64(offset),
				Data: versioncodec.Compress(content[offset:min(len(content), offset+fsm.DataPart)]),
			}},
		}})
		cancel()
		if err != nil || result.Refusal != nil {
			l.t.Fatalf("a part of a data file is refused: %v, %v", err, result.Refusal)
		}
		offset = int(result.Value)
	}
}

// The log does not keep what the snapshots have, although there are few entries. A node that was away gets the files from
// a snapshot.
func TestLogIsLimitedByItsBytes(t *testing.T) {
	bubble(t, func(l *lab) {
		const limit = 2 << 20
		ms := [3]*machine{}
		for i, id := range []string{"a", "b", "c"} {
			ms[i] = l.machine(id, func(c *Config) { c.SnapshotBytes = limit })
		}
		for _, m := range ms {
			m.start()
		}
		l.settle(ms[:]...)
		away := l.followers()[0]
		away.kill()
		var hashes []string
		for version := range uint64(6) {
			content, hash := dataFile(version, limit)
			l.storeData(content, hash)
			hashes = append(hashes, hash)
			synctest.Wait() // compaction runs in the background, and does not hold writes back
			for _, m := range ms {
				if m == away {
					continue
				}
				if size := m.node.disk.Uncovered(m.node.Store().State().Index()); size > limit {
					l.t.Fatalf("%s is idle, and has applied %d bytes that are in no snapshot", m.cfg.NodeID, size)
				}
			}
		}
		away.start()
		for _, m := range ms {
			l.eventually(time.Minute, m.cfg.NodeID+" has every file", func() bool {
				return !slices.ContainsFunc(hashes, func(hash string) bool {
					file := m.node.Store().State().DataFile(hash)
					return file == nil || !file.Complete()
				})
			})
			l.eventually(time.Minute, m.cfg.NodeID+" has a short log", func() bool {
				return m.node.disk.Newest(2*limit) == m.node.disk.Newest(math.MaxInt64)
			})
			if size := m.fileSize(storage.LogFile); size > 4*limit {
				l.t.Errorf("%s: the file of the log has %d bytes", m.cfg.NodeID, size)
			}
		}
	})
}

func (m *machine) fileSize(name string) int64 {
	m.lab.t.Helper()
	info, err := os.Stat(filepath.Join(m.cfg.DataDirectory, name))
	if err != nil {
		m.lab.t.Fatal(err)
	}
	return info.Size()
}

// filesWith returns the files of all machines that have some bytes.
func (l *lab) filesWith(part []byte) (names []string) {
	l.t.Helper()
	err := filepath.WalkDir(l.dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if bytes.Contains(content, part) {
			names = append(names, path)
		}
		return err
	})
	if err != nil {
		l.t.Fatal(err)
	}
	return names
}

func (l *lab) removeData(hash string) {
	l.t.Helper()
	command := poll("remove-" + hash[:8])
	command.Payload = &pb.Payload{Command: &pb.Payload_RemoveData{RemoveData: &pb.RemoveData{Sha256: hash, Reason: "personal data"}}}
	if _, err := l.awaitLeader().propose(5*time.Second, command); err != nil {
		l.t.Fatal(err)
	}
}

// A data file that an operator removed is in no file of any node any more: neither in the log nor in a snapshot or an
// archived log, and also not on a node that was away. The cluster continues, and all other files stay.
func TestRemovedDataLeavesEveryDisk(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := [3]*machine{}
		for i, id := range []string{"a", "b", "c"} {
			ms[i] = l.machine(id, func(c *Config) { c.SnapshotBytes = 1 << 20 })
		}
		var attempts atomic.Int32 // the first one of c fails
		ms[2].cfg.EraseCopies = func(context.Context) error {
			if attempts.Add(1) == 1 {
				return errors.New("the clone is in use")
			}
			return nil
		}
		for _, m := range ms {
			m.start()
		}
		l.settle(ms[:]...)
		private, hash := dataFile(1, 900_000)
		public, other := dataFile(2, 900_000)
		l.storeData(private, hash)
		l.storeData(public, other)
		l.eventually(time.Minute, "every node has a snapshot", func() bool {
			for _, m := range ms {
				if list, err := m.node.disk.Snapshots.List(); err != nil || len(list) == 0 {
					return false
				}
			}
			return true
		})
		away := l.followers()[0]
		if err := away.stop(); err != nil {
			t.Fatal(err)
		}
		archive := filepath.Join(away.cfg.DataDirectory, identity.RejoinFolder+"x")
		for _, name := range []string{storage.LogFile, storage.SnapshotFolder} {
			copyTree(t, filepath.Join(away.cfg.DataDirectory, name), filepath.Join(archive, name))
		}
		part := private[1000:1100]
		if len(l.filesWith(part)) < 4 {
			t.Fatal("this test proves nothing: the file is on no disk")
		}
		l.removeData(hash)
		if leader := l.awaitLeader(); len(leader.node.RemovedData()) == 0 {
			t.Errorf("%s says at once that the file is gone", leader.cfg.NodeID)
		}
		away.start()
		for _, m := range ms {
			l.eventually(time.Minute, m.cfg.NodeID+" has cleaned its disk", func() bool {
				return m.node.Store().State().DataRemovedAt() > 0 && len(m.node.RemovedData()) == 0
			})
		}
		if attempts.Load() < 2 {
			t.Errorf("c is done after %d attempts", attempts.Load())
		}
		if left := l.filesWith(part); len(left) > 0 {
			t.Errorf("the file is still in %v", left)
		}
		l.awaitLeader().mustPropose("after it")
		for _, m := range ms {
			if file := m.node.Store().State().DataFile(other); file == nil || !file.Complete() {
				t.Errorf("%s lost another file", m.cfg.NodeID)
			}
		}
		if other := l.filesWith(public[len(public)-100:]); !slices.Contains(other, filepath.Join(archive, storage.LogFile)) {
			t.Errorf("the archived log lost another file, which is only in %v", other)
		}
		kept, err := storage.Open(archive, l.logger(), nil)
		if err != nil {
			t.Fatalf("the archived log cannot be read any more: %v", err)
		}
		if err := kept.Close(); err != nil {
			t.Fatal(err)
		}
	})
}

// A part that was on its way during the removal is refused, and erased although it is the last entry of the log.
func TestPartAfterTheRemovalIsErased(t *testing.T) {
	bubble(t, func(l *lab) {
		m := l.machine("a", func(c *Config) {
			c.BootstrapExpect = 1
			c.Join = nil
		}).start()
		l.settle(m)
		private, hash := dataFile(1, 100)
		l.removeData(hash)
		late := &pb.Payload{Command: &pb.Payload_StoreData{StoreData: &pb.StoreData{Sha256: hash, Size: 100, Data: private}}}
		if _, err := m.propose(time.Second, Command{Term: m.node.Status().Term, Payload: late}); err == nil || len(l.filesWith(private)) == 0 {
			l.t.Fatalf("the part is not in the log: %v", err)
		}
		if err := m.node.compactor.EraseLog(l.t.Context(), m.node.Store().State()); err != nil || len(l.filesWith(private)) > 0 {
			l.t.Errorf("it is still in %v: %v", l.filesWith(private), err)
		}
	})
}

// I30: a node restarts between a snapshot and its erasure. No further entry arrives, so Raft takes no further snapshot.
func TestErasureEndsAfterARestartInAnIdleCluster(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		private, hash := dataFile(1, 100)
		l.storeData(private, hash)
		l.removeData(hash)
		follower := l.followers()[0]
		l.awaitSameState(l.leader(), follower)
		if err := follower.node.group.Raft().Snapshot().Error(); err != nil {
			l.t.Fatal(err)
		}
		follower.kill()
		if follower.find(private) == "" {
			l.t.Fatal("the file is gone before the restart")
		}
		last := l.leader().lastIndex()
		follower.start()
		for _, m := range ms {
			l.eventually(time.Minute, m.String()+" has erased the file", func() bool {
				return m.node.Store().State().DataRemovedAt() > 0 && len(m.node.RemovedData()) == 0
			})
		}
		if places := l.filesWith(private); len(places) > 0 || l.leader().lastIndex() != last {
			l.t.Errorf("the file is in %v, and the log has grown from %d to %d", places, last, l.leader().lastIndex())
		}

		follower.kill()
		follower.start()
		l.leader().mustPropose("after the erasure")
		l.settle(ms[:]...)
		l.awaitSameState(l.leader(), follower)
	})
}

func copyTree(t *testing.T, from, to string) {
	t.Helper()
	info, err := os.Stat(from)
	if err != nil {
		t.Fatal(err)
	}
	if info.IsDir() {
		if err := os.CopyFS(to, os.DirFS(from)); err != nil {
			t.Fatal(err)
		}
		return
	}
	content, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(to, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestNodeNamesWhereRemovedDataMayRemain(t *testing.T) {
	bubble(t, func(l *lab) {
		m := l.machine("a", func(c *Config) {
			c.BootstrapExpect = 1
			c.Join = nil
			c.EraseCopies = func(context.Context) error { return errors.New("in use") }
		}).start()
		l.settle(m)
		for i := range uint64(2) {
			_, hash := dataFile(i, 1)
			l.removeData(hash)
			if places := m.node.RemovedData(); len(places) != 3 {
				l.t.Errorf("before the first try: %q", places)
			}
			time.Sleep(2 * compaction.EraseDelay)
			if places := m.node.RemovedData(); i == 0 && (len(places) != 1 || !strings.HasSuffix(places[0], "(in use)")) {
				l.t.Errorf("after the first try: %q", places)
			}
		}
	})
}
