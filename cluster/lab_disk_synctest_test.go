package cluster

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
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
	// gaveUp means that the current process ends itself because the disk failed.
	gaveUp atomic.Bool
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
	d.fails, d.slow = false, 0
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

// compare compares two disks by the term and index of their last entries, as raft does.
func (d *frailDisk) compare(o *frailDisk) int {
	mine, others := d.newest(), o.newest()
	return cmp.Or(cmp.Compare(mine.Term, others.Term), cmp.Compare(mine.Index, others.Index))
}

func (d *frailDisk) newest() (entry raft.Log) {
	store := frailStore{disk: d}
	_, last := store.bounds()
	_ = store.GetLog(last, &entry) // an empty log has no last entry
	return entry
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
		if err := file.GetLog(index, &entry); err != nil {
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

// delay sets the time that every write takes from now on.
func (d *frailDisk) delay(slow time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.slow = slow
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
	slow, early := d.slow, d.random.IntN(2) == 0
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
	d.mu.Unlock()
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
	if reason, err := identity.Rejoin.Apply(cfg.DataDirectory); err != nil {
		return nil, err
	} else if reason != "" { // the node joins again, so the old log is not used any more
		m.disk = newFrailDisk(rand.New(rand.NewPCG(1, 1)))
	}
	m.disk.mu.Lock()
	store, ended := frailStore{m.disk, m.disk.life}, m.disk.ended
	m.disk.mu.Unlock()
	cfg.Exit = func(error) {
		m.disk.gaveUp.Store(true)
		<-ended // here the real program would exit
	}
	failed := make(chan error, 1)
	disk, err := storage.OpenWith(store, store, cfg.DataDirectory, cfg.Logger, cfg.diskFailureHandler(failed))
	if err != nil {
		return nil, err
	}
	disk.Log, disk.Votes = remainsLog{disk.Log, store}, remainsVotes{disk.Votes, store}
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
