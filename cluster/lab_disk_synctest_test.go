package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
)

// frailDisk keeps a node's log and votes in memory. It is slow at times, fails when the test wants it, and may lose the
// write that is in progress when the machine dies. Completed writes are safe, unless the disk lies.
type frailDisk struct {
	// lies means that writes return before the data are safe. Tests plant this fault to show that the checks find it.
	lies bool

	mu     sync.Mutex
	random *rand.Rand
	life   int
	fails  bool
	slow   time.Duration
	// hung, if set, blocks writes until it is closed.
	hung chan struct{}
	// gaveUp means that the current process has called Config.Exit, with exitReason.
	gaveUp     atomic.Bool
	exitReason atomic.Pointer[error]
	// ended is closed when the current process is gone.
	ended chan struct{}
	now   kept
	// safe is the content that a lying disk has after a crash.
	safe kept
}

// kept is the content of the disk.
type kept struct {
	entries map[uint64]raft.Log
	values  map[string][]byte
}

func (k kept) clone() kept { return kept{maps.Clone(k.entries), maps.Clone(k.values)} }

func newFrailDisk(random *rand.Rand) *frailDisk {
	empty := kept{map[uint64]raft.Log{}, map[string][]byte{}}
	return &frailDisk{random: random, now: empty, safe: empty.clone(), ended: make(chan struct{})}
}

// crash simulates the death of the machine. A test cannot kill the goroutines of its process, so their later writes
// seem to succeed but change nothing.
func (d *frailDisk) crash() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.life++
	close(d.ended)
	d.ended = make(chan struct{})
	d.fails = false
	d.slow = 0
	d.gaveUp.Store(false)
	if d.lies {
		d.now = d.safe.clone()
	}
}

// copied returns another disk with the same content.
func (d *frailDisk) copied(random *rand.Rand) *frailDisk {
	d.mu.Lock()
	defer d.mu.Unlock()
	return &frailDisk{random: random, now: d.now.clone(), safe: d.now.clone(), ended: make(chan struct{})}
}

// emptied returns a new disk in place of this one.
func (d *frailDisk) emptied() *frailDisk {
	d.mu.Lock()
	defer d.mu.Unlock()
	return newFrailDisk(rand.New(rand.NewPCG(d.random.Uint64(), 1)))
}

// contains reports whether an entry has some bytes.
func (d *frailDisk) contains(part []byte) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, entry := range d.now.entries {
		if bytes.Contains(entry.Data, part) {
			return true
		}
	}
	return false
}

// onFiles runs an offline command, for which a frail disk is written to raft.db, and read back afterwards.
func (m *machine) onFiles(command func() error) error {
	if m.disk == nil {
		return command()
	}
	if err := m.withLogFile(m.disk.writeTo); err != nil {
		return err
	}
	err := command()
	if _, missing := os.Stat(m.logFile()); missing != nil { // the command has archived the log
		m.disk = m.disk.emptied()
		return err
	}
	return errors.Join(err, m.withLogFile(m.disk.readFrom), os.Remove(m.logFile()))
}

func (m *machine) withLogFile(work func(*raftboltdb.BoltStore) error) error {
	file, err := raftboltdb.New(raftboltdb.Options{Path: m.logFile(), NoSync: true, MsgpackUseNewTimeFormat: true})
	if err != nil {
		return err
	}
	return errors.Join(work(file), file.Close())
}

// writeTo writes the content of the disk to a file.
func (d *frailDisk) writeTo(file *raftboltdb.BoltStore) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	var entries []*raft.Log
	for _, entry := range d.now.entries {
		entries = append(entries, &entry)
	}
	err := file.StoreLogs(entries)
	for key, value := range d.now.values {
		err = errors.Join(err, file.Set([]byte(key), value))
	}
	return err
}

// readFrom replaces the content of the disk with that of a file.
func (d *frailDisk) readFrom(file *raftboltdb.BoltStore) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	first, err := file.FirstIndex()
	if err != nil {
		return err
	}
	last, err := file.LastIndex()
	if err != nil {
		return err
	}
	clear(d.now.entries)
	for index := max(first, 1); index <= last; index++ {
		var entry raft.Log
		err := file.GetLog(index, &entry)
		if errors.Is(err, raft.ErrLogNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		d.now.entries[index] = entry
	}
	for key := range d.now.values {
		value, err := file.Get([]byte(key))
		if err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
			return err
		}
		if err == nil {
			d.now.values[key] = bytes.Clone(value)
		}
	}
	return nil
}

// fail makes the next write fail.
func (d *frailDisk) fail() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fails = true
}

func (d *frailDisk) willFail() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.fails
}

// delay sets the time that every write takes from now on.
func (d *frailDisk) delay(slow time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.slow = slow
}

// hang blocks all writes until resume is called.
func (d *frailDisk) hang() (resume func()) {
	hung := make(chan struct{})
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hung = hung
	return func() { close(hung) }
}

var errBroken = errors.New("input/output error")

// frailStore is the access of one process to a disk. life is the number of the process, which grows with each crash.
type frailStore struct {
	disk *frailDisk
	life int
}

// write changes the content of the disk, with its delay and faults. If the process dies or the disk fails meanwhile,
// the change may be there or not.
func (s frailStore) write(change func(kept)) error {
	d := s.disk
	d.mu.Lock()
	slow := d.slow
	early := d.random.IntN(2) == 0
	fails := d.fails && d.life == s.life
	if slow == 0 {
		slow = time.Duration(d.random.IntN(1500)) * time.Microsecond
	}
	if fails {
		d.fails = false
	}
	if early && d.life == s.life {
		change(d.now)
	}
	hung := d.hung
	d.mu.Unlock()
	if hung != nil {
		<-hung
	}
	time.Sleep(slow)
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.life != s.life:
		return nil
	case fails:
		return errBroken
	case !early:
		change(d.now)
	}
	if d.lies && d.random.IntN(6) == 0 {
		d.safe = d.now.clone()
	}
	return nil
}

func (s frailStore) read(look func(kept) error) error {
	s.disk.mu.Lock()
	defer s.disk.mu.Unlock()
	return look(s.disk.now)
}

func (s frailStore) bounds() (first, last uint64) {
	_ = s.read(func(k kept) error {
		for index := range k.entries {
			if first == 0 || index < first {
				first = index
			}
			last = max(last, index)
		}
		return nil
	})
	return first, last
}

func (s frailStore) FirstIndex() (uint64, error) {
	first, _ := s.bounds()
	return first, nil
}

func (s frailStore) LastIndex() (uint64, error) {
	_, last := s.bounds()
	return last, nil
}

func (s frailStore) GetLog(index uint64, log *raft.Log) error {
	return s.read(func(k kept) error {
		found, ok := k.entries[index]
		if !ok {
			return raft.ErrLogNotFound
		}
		*log = found
		return nil
	})
}

func (s frailStore) StoreLog(log *raft.Log) error { return s.StoreLogs([]*raft.Log{log}) }

func (s frailStore) StoreLogs(logs []*raft.Log) error {
	return s.write(func(k kept) {
		for _, log := range logs {
			k.entries[log.Index] = *log
		}
	})
}

func (s frailStore) DeleteRange(low, high uint64) error {
	return s.write(func(k kept) {
		maps.DeleteFunc(k.entries, func(index uint64, _ raft.Log) bool { return index >= low && index <= high })
	})
}

func (s frailStore) Set(key, value []byte) error {
	return s.write(func(k kept) { k.values[string(key)] = bytes.Clone(value) })
}

func (s frailStore) Get(key []byte) (value []byte, err error) {
	err = s.read(func(k kept) error {
		found, ok := k.values[string(key)]
		if !ok {
			return raftboltdb.ErrKeyNotFound
		}
		value = bytes.Clone(found)
		return nil
	})
	return value, err
}

func (s frailStore) SetUint64(key []byte, value uint64) error {
	return s.Set(key, fmt.Append(nil, value))
}

func (s frailStore) GetUint64(key []byte) (number uint64, err error) {
	value, err := s.Get(key)
	if err == nil {
		_, err = fmt.Sscan(string(value), &number)
	}
	return number, err
}

// open calls Open, or opens the node with the machine's frail disk if it has one.
func (m *machine) open() (*Node, error) {
	if m.disk == nil {
		return Open(m.cfg)
	}
	cfg := m.cfg.withDefaults()
	if err := os.MkdirAll(cfg.DataDirectory, 0o700); err != nil {
		return nil, err
	}
	for _, mark := range []identity.Mark{identity.Quarantine, identity.Rejoin} {
		if _, missing := os.Stat(filepath.Join(cfg.DataDirectory, string(mark))); missing != nil {
			continue
		}
		if err := m.onFiles(func() error { return second(mark.Apply(cfg.DataDirectory)) }); err != nil {
			return nil, err
		}
	}
	m.disk.mu.Lock()
	store := frailStore{m.disk, m.disk.life}
	ended := m.disk.ended
	m.disk.mu.Unlock()
	frail := m.disk
	cfg.Exit = func(err error) {
		if !store.outlived() {
			frail.exitReason.Store(&err)
			frail.gaveUp.Store(true)
		}
		<-ended // here the real program would exit
	}
	failed := make(chan error, 1)
	disk, err := storage.OpenWith(store, store, cfg.DataDirectory, cfg.Logger, cfg.diskFailureHandler(failed))
	if err != nil {
		return nil, err
	}
	disk.Log = remainsLog{disk.Log, store}
	disk.Votes = remainsVotes{disk.Votes, store}
	n, err := newNode(cfg, disk)
	if err == nil {
		n.diskFailed = failed
	}
	return n, err
}

// outlived reports whether the process of this store has died.
func (s frailStore) outlived() bool {
	s.disk.mu.Lock()
	defer s.disk.mu.Unlock()
	return s.disk.life != s.life
}

// remainsLog and remainsVotes hide errors from the goroutines of a dead process. These run until the test ends them, and
// raft would panic if it could not store its term.
type remainsLog struct {
	raft.LogStore
	store frailStore
}

// GetLog cannot return what the dead process stored after its end. Raft asks for it again and again without a pause while it
// tries to hand over its leadership. The simulated clock would stand still meanwhile, and the attempt would never end.
func (r remainsLog) GetLog(index uint64, log *raft.Log) error {
	err := r.LogStore.GetLog(index, log)
	if err != nil && r.store.outlived() {
		time.Sleep(time.Millisecond)
	}
	return err
}

func (r remainsLog) StoreLog(log *raft.Log) error { return r.StoreLogs([]*raft.Log{log}) }

func (r remainsLog) StoreLogs(logs []*raft.Log) error {
	return r.store.unlessOutlived(r.LogStore.StoreLogs(logs))
}

func (r remainsLog) DeleteRange(low, high uint64) error {
	return r.store.unlessOutlived(r.LogStore.DeleteRange(low, high))
}

type remainsVotes struct {
	raft.StableStore
	store frailStore
}

func (r remainsVotes) Set(key, value []byte) error {
	return r.store.unlessOutlived(r.StableStore.Set(key, value))
}

func (r remainsVotes) SetUint64(key []byte, value uint64) error {
	return r.store.unlessOutlived(r.StableStore.SetUint64(key, value))
}

func (s frailStore) unlessOutlived(err error) error {
	if err != nil && s.outlived() {
		return nil
	}
	return err
}
