package cluster

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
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
				Data: bundle.Compress(content[offset:min(len(content), offset+fsm.DataPart)]),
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
