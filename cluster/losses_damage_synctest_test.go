package cluster

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// stoppedFiles are the files of a node that has just crashed.
type stoppedFiles struct {
	random    *rand.Rand
	directory string
	// first and last are the ends of the log, and snapshots has the newest first.
	first, last uint64
	snapshots   []*raft.SnapshotMeta
}

// damage is one way to damage the files. A node must start after a harmless one, and may refuse after the others.
type damage struct {
	name     string
	harmless bool
	apply    func(stoppedFiles) error
}

func damages() []damage {
	const (
		newest = 0
		older  = 1
	)
	return []damage{
		{"a bit in the key of the last entry", false, func(f stoppedFiles) error { return f.flipKey(f.last) }},
		{"a bit in the key of any entry", false, func(f stoppedFiles) error { return f.flipKey(f.first + f.random.Uint64N(f.last-f.first+1)) }},
		{"a bit in each command", false, func(f stoppedFiles) error { return f.flipAt(storage.LogFile, []byte("tester"), 6) }},
		{"a bit in the term", false, func(f stoppedFiles) error { return f.flipAt(storage.LogFile, []byte("CurrentTerm"), 23) }},
		{"a bit in each page", false, stoppedFiles.flipPageHeaders},
		{"a truncated log", false, func(f stoppedFiles) error { return os.Truncate(f.path(storage.LogFile), f.random.Int64N(20<<10)) }},
		{"a deleted log", true, func(f stoppedFiles) error { return os.Remove(f.path(storage.LogFile)) }},
		{"a bit in the newest snapshot", false, func(f stoppedFiles) error { return f.inSnapshot(newest, f.flipAny) }},
		{"a file of the newest snapshot deleted", false, func(f stoppedFiles) error { return f.inSnapshot(newest, f.remove) }},
		{"a bit in the older snapshot", true, func(f stoppedFiles) error { return f.inSnapshot(older, f.flipAny) }},
		{"a file of the older snapshot deleted", true, func(f stoppedFiles) error { return f.inSnapshot(older, f.remove) }},
		{"all snapshots deleted", false, func(f stoppedFiles) error { return os.RemoveAll(f.path(storage.SnapshotFolder)) }},
		{"a bit in the lineage", false, func(f stoppedFiles) error { return f.flipAny(identity.LineageFile) }},
	}
}

// damageFile checks that a node with a damaged file either works, or refuses with the remedy. The remedy must then work.
func (r *lossRun) damageFile(*machine) {
	m := r.onRealFiles()
	if m == nil {
		return
	}
	if r.chance(0.5) { // an erasure leaves the log as empty
		r.within(3*time.Second, r.drain)
		_ = r.call(time.Second, m.compactAll)
	}
	files := stoppedFiles{random: r.random, directory: m.cfg.DataDirectory}
	r.powerOff(m)
	r.must(files.read(m))
	chosen := seed.Pick(r.random, damages()...)
	r.note("%s gets %s", m, chosen.name)
	r.must(chosen.apply(files))

	refusal := r.launch(m)
	if refusal == nil {
		r.await(time.Minute, "I14: a node with a damaged file catches up or exits", func() bool { return m.exit() != nil || m.node.caughtUp.Load() })
		refusal = m.exit()
	}
	if refusal == nil {
		r.adopt(m)
		return
	}
	r.powerOff(m)
	r.note("%s refuses: %v", m, refusal)
	if chosen.harmless {
		r.report("I14: %s has all that it needs, but refuses to start: %v", m, refusal)
	}
	if !strings.Contains(refusal.Error(), storage.JoinAnew) && !errors.Is(refusal, errOldDisk) {
		r.report("%s refuses to start, and names no remedy: %v", m, refusal)
	}
	r.repair(m)
}

// compactAll replaces the log with a snapshot.
func (m *machine) compactAll(ctx context.Context) error { return m.node.compactor.Snapshot(ctx, 0) }

func (f *stoppedFiles) read(m *machine) error {
	disk, err := storage.Open(f.directory, m.cfg.Logger, nil)
	if err != nil {
		return err
	}
	var problems [3]error
	f.first, problems[0] = disk.Log.FirstIndex()
	f.last, problems[1] = disk.Log.LastIndex()
	f.snapshots, problems[2] = disk.Snapshots.List()
	return errors.Join(errors.Join(problems[:]...), disk.Close())
}

func (f stoppedFiles) path(name string) string { return filepath.Join(f.directory, name) }

func (f stoppedFiles) remove(name string) error { return os.Remove(f.path(name)) }

func (f stoppedFiles) edit(name string, change func(content []byte)) error {
	content, err := os.ReadFile(f.path(name))
	if err != nil {
		return err
	}
	change(content)
	return os.WriteFile(f.path(name), content, 0o600)
}

func (f stoppedFiles) bit() byte { return 1 << f.random.IntN(8) }

func (f stoppedFiles) flipAny(name string) error {
	return f.edit(name, func(content []byte) { content[f.random.IntN(len(content))] ^= f.bit() })
}

// flipAt flips one of the length bytes that begin with a pattern. It does so at each match, because raft.db also has
// pages that are no longer used.
func (f stoppedFiles) flipAt(name string, pattern []byte, length int) error {
	offset := f.random.IntN(length)
	bit := f.bit()
	return f.edit(name, func(rest []byte) {
		for {
			at := bytes.Index(rest, pattern)
			if at < 0 || at+length > len(rest) {
				return
			}
			rest[at+offset] ^= bit
			rest = rest[at+length:]
		}
	})
}

func (f stoppedFiles) flipKey(index uint64) error {
	const entryStart = 0x86 // in MessagePack, a map with the six fields of an entry
	key := binary.BigEndian.AppendUint64(nil, index)
	return f.flipAt(storage.LogFile, append(key, entryStart), len(key))
}

// flipPageHeaders flips the same bit near the beginning of each page, except for the two that have a checksum.
func (f stoppedFiles) flipPageHeaders() error {
	offset := f.random.IntN(48)
	bit := f.bit()
	return f.edit(storage.LogFile, func(content []byte) {
		for page := 2 * os.Getpagesize(); page < len(content); page += os.Getpagesize() {
			content[page+offset] ^= bit
		}
	})
}

// inSnapshot damages one file of a snapshot, if the node has that many.
func (f stoppedFiles) inSnapshot(age int, damage func(name string) error) error {
	if age >= len(f.snapshots) {
		return nil
	}
	return damage(filepath.Join(storage.SnapshotFolder, f.snapshots[age].ID, seed.Pick(f.random, "state.bin", "meta.json")))
}
