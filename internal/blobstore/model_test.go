package blobstore

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"

	"github.com/honua-io/honua-gitops/test/lib/interleave"
	"github.com/honua-io/honua-gitops/test/lib/memdisk"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// Random operations overlap at every system call, while the disk fails, corrupts files and loses power.
func TestStoreAgainstModel(t *testing.T) {
	seed.Run(t, 600, func(t *testing.T, random *rand.Rand) {
		m := newModel(t, random)
		for range 400 {
			m.step()
			m.checkInvariants()
			m.checkChangesAreAnnounced()
		}
		m.quiesce()
		m.checkRoomIsExact()
	})
}

// modelFile is what the model knows about one content.
type modelFile struct {
	text, hash string
	// stored means that the store has accepted the file, and has had no reason to drop it since.
	stored bool
	// corruptions and drops count the reasons to drop it. An operation that overlaps with one promises less.
	corruptions, drops int
	// writes counts the writes that have begun. writing and receiving are those in progress.
	writes, writing, receiving int
	// unverified means that the file was corrupt when the process started, and has not been written since.
	unverified bool
	banned     bool
}

func (f *modelFile) corrupt() string { return strings.Repeat("#", len(f.text)) }

type modelLease struct {
	*Lease
	files map[*modelFile]bool
}

type model struct {
	t      *testing.T
	random *rand.Rand
	tasks  *interleave.Scheduler
	trace  []string

	disk     *memdisk.Disk
	capacity int64
	// faulty lets writes, syncs and renames fail.
	faulty bool

	mount  *memdisk.Mount
	store  *Store
	files  []*modelFile
	leases []modelLease
	// announced has Has and Occupies of each hash, as they were when TakeChanged last returned it.
	announced map[string][2]bool
}

var errConnectionLost = errors.New("connection lost")

func newModel(t *testing.T, random *rand.Rand) *model {
	m := &model{t: t, random: random, tasks: interleave.New(random), disk: memdisk.New(), capacity: seed.Pick[int64](random, 12, 20, 100)}
	for _, text := range []string{"roads", "parcels", "x", ""}[:1+random.IntN(4)] {
		m.files = append(m.files, &modelFile{text: text, hash: hashOf(text)})
	}
	m.faulty = random.IntN(2) == 0
	m.start()
	return m
}

func (m *model) logf(format string, args ...any) {
	m.trace = append(m.trace, fmt.Sprintf(format, args...))
}

// require fails the test with the rule that is broken, and the operations that led to it.
func (m *model) require(holds bool, rule string, args ...any) {
	if !holds {
		m.t.Fatalf("%s\n\t%s", fmt.Sprintf(rule, args...), strings.Join(m.trace[max(0, len(m.trace)-30):], "\n\t"))
	}
}

// start begins a process.
func (m *model) start() {
	var store *Store
	m.mount = m.disk.Mount(memdisk.Hooks{Pause: func(op memdisk.Op) { m.pause(store, op) }, Fail: m.fail})
	store, err := Open(Config{
		Directory: "data", Files: m.mount,
		Room: func() int64 { return m.capacity - m.disk.Used() },
		Banned: func(hash string) bool {
			return slices.ContainsFunc(m.files, func(f *modelFile) bool { return f.hash == hash && f.banned })
		},
	})
	m.require(err == nil, "a store opens after any crash: %v", err)
	m.store = store
	m.leases = nil
	m.announced = map[string][2]bool{}
	for range 2 {
		m.leases = append(m.leases, modelLease{store.Lease(), map[*modelFile]bool{}})
	}
	for _, f := range m.files {
		content, exists := m.disk.Content(store.Path(f.hash))
		f.stored = exists && content == f.text && !f.banned
		f.unverified = exists && content != f.text
		f.writing = 0
		f.receiving = 0
	}
	for _, path := range m.disk.Paths() {
		m.require(!strings.HasSuffix(path, ".new"), "a start deletes temporary files: %s", path)
	}
}

func (m *model) pause(store *Store, op memdisk.Op) {
	if store == nil {
		return
	}
	if !store.mu.TryLock() {
		m.require(op != memdisk.Read && op != memdisk.Write && op != memdisk.Sync, "no lock is held during a %s", op)
		return
	}
	store.mu.Unlock()
	m.tasks.Yield()
}

func (m *model) fail(op memdisk.Op) error {
	mayFail := op == memdisk.Write || op == memdisk.Sync || op == memdisk.Rename
	if !m.faulty || !mayFail || m.random.IntN(30) > 0 {
		return nil
	}
	m.logf("a %s fails", op)
	return syscall.EIO
}

// step advances an operation, or begins one, or lets something happen.
func (m *model) step() {
	if m.random.IntN(5) < m.tasks.Len() {
		m.tasks.Step()
		return
	}
	f := seed.Pick(m.random, m.files...)
	dice := m.random.IntN(100)
	switch {
	case dice < 60:
		operation := seed.Pick(m.random, m.put, m.receive, m.copy, m.verify, m.sync)
		mount := m.mount
		m.tasks.Go(func() {
			if !mount.Killed() {
				operation(f)
			}
		})
	case dice < 70:
		m.prune()
	case dice < 80:
		m.lease(f)
	case dice < 88:
		m.corrupt(f)
	case dice < 94:
		m.crash()
	case dice < 96:
		m.ban(f)
	default:
		m.receiveAlone(f)
	}
}

// call runs a method of the store. It returns false if the process was killed meanwhile.
func (m *model) call(name string, f *modelFile, method func() error) (alive bool, err error) {
	mount := m.mount
	m.logf("%s %q begins", name, f.text)
	err = method()
	if !mount.Killed() {
		m.logf("%s %q returns %v", name, f.text, err)
	}
	return !mount.Killed(), err
}

// write is call for a method that stores a file.
func (m *model) write(name string, f *modelFile, method func() error) (alive bool, err error) {
	corruptions := f.corruptions
	f.writes++
	f.writing++
	f.unverified = false
	alive, err = m.call(name, f, method)
	if !alive {
		return false, err
	}
	f.writing--
	if err == nil && !f.banned && f.corruptions == corruptions {
		f.stored = true
	}
	return true, err
}

func (m *model) put(f *modelFile) {
	var hash string
	alive, err := m.write("Put", f, func() (err error) {
		hash, err = m.store.Put(int64(len(f.text)), iotest.HalfReader(strings.NewReader(f.text)))
		return err
	})
	if alive {
		m.require(errors.Is(err, ErrNoRoom) || (err == nil && hash == f.hash), "Put returns the hash, unless the disk refuses: %v", err)
	}
}

// receive gets a file from a sender that may lie, or break off.
func (m *model) receive(f *modelFile) {
	sent := seed.Pick(m.random, f.text, f.text, f.text, f.corrupt())
	end := seed.Pick(m.random, len(sent), m.random.IntN(len(sent)+1))
	busy := f.receiving > 0
	store := m.store
	f.receiving++
	alive, err := m.write("Receive", f, func() error {
		return store.Receive(f.hash, int64(len(f.text)), func(w io.Writer, offset int64) error {
			if _, err := io.WriteString(w, sent[offset:max(end, int(offset))]); err != nil || end == len(sent) {
				return err
			}
			return errConnectionLost
		})
	})
	if !alive {
		return
	}
	f.receiving--
	if f.banned {
		return
	}
	m.require(errors.Is(err, ErrBusy) == busy, "a file has one download at a time: %v", err)
	partial, exists := m.disk.Content(store.partialPath(f.hash))
	m.require(!errors.Is(err, errConnectionLost) || len(partial) >= end, "a broken download keeps its %d bytes: %q", end, partial)
	m.require(!exists || !(errors.Is(err, ErrDamaged) || errors.Is(err, ErrNoRoom)), "a refused download leaves nothing: %q", partial)
}

// receiveAlone gets a file while nothing else happens, so the outcome is certain.
func (m *model) receiveAlone(f *modelFile) {
	faulty := m.faulty
	defer func() { m.faulty = faulty }()
	m.quiesce()
	partial, _ := m.disk.Content(m.store.partialPath(f.hash))
	fits := m.disk.Used()+int64(len(f.text)-len(partial)) <= m.capacity
	if f.banned || !fits {
		return
	}
	want := []int64{int64(len(partial))}
	if !strings.HasPrefix(f.text, partial) {
		want = append(want, 0)
	}
	var offsets []int64
	_, err := m.write("Receive alone", f, func() (err error) {
		offsets, err = receive(m.store, f.text, f.text)
		return err
	})
	m.require(err == nil && slices.Equal(offsets, want), "a download resumes after %q, and restarts only if that is wrong: offsets %v, %v", partial, offsets, err)
}

func (m *model) copy(f *modelFile) {
	var got strings.Builder
	offset := m.random.IntN(len(f.text) + 1)
	before := *f
	alive, err := m.call("Copy", f, func() error { return m.store.Copy(&got, f.hash, int64(offset)) })
	if alive {
		m.require(err != nil || got.String() == f.text[offset:], "Copy succeeds only with the right bytes: %q from %d", &got, offset)
		m.require(err == nil || !before.stored || f.drops > before.drops, "a stored file can be read: %v", err)
	}
}

func (m *model) verify(f *modelFile) {
	before := *f
	alive, err := m.call("Verify", f, func() error { return m.store.Verify(f.hash) })
	if alive {
		m.require(err != nil || !f.unverified, "a process trusts no file that it has not read")
		m.require(err == nil || !before.stored || f.drops > before.drops, "a stored file passes verification: %v", err)
	}
}

func (m *model) sync(f *modelFile) {
	content, _ := m.disk.Content(m.store.Path(f.hash))
	had := m.store.Has(f.hash) && content == f.text && !f.banned
	drops := f.drops
	alive, err := m.call("Sync", f, m.store.Sync)
	if alive && err == nil && had && f.drops == drops {
		synced, exists := m.disk.Synced(m.store.Path(f.hash))
		m.require(exists && synced == f.text, "I20: after Sync, each file that the store had before survives a power loss: %q", f.text)
	}
}

func (f *modelFile) mayBeDropped() {
	f.stored = false
	f.drops++
}

func (m *model) prune() {
	wanted := map[string]bool{}
	for _, f := range m.files {
		wanted[f.hash] = m.random.IntN(3) > 0
	}
	err := m.store.Prune(func(hash string) bool { return wanted[hash] })
	m.require(err == nil, "Prune: %v", err)
	for _, f := range m.files {
		leased := slices.ContainsFunc(m.leases, func(l modelLease) bool { return l.files[f] })
		if !f.banned && (wanted[f.hash] || leased) {
			continue
		}
		m.logf("Prune %q", f.text)
		f.mayBeDropped()
		m.require(f.writing > 0 || !m.exists(f, m.disk.Content), "Prune deletes what is banned, or neither wanted nor leased: %q", f.text)
	}
}

// exists reports whether a view of the disk has a file, or a part of it.
func (m *model) exists(f *modelFile, view func(path string) (string, bool)) bool {
	_, complete := view(m.store.Path(f.hash))
	_, partial := view(m.store.partialPath(f.hash))
	return complete || partial
}

func (m *model) lease(f *modelFile) {
	i := m.random.IntN(len(m.leases))
	lease := m.leases[i]
	if m.random.IntN(2) == 0 {
		m.logf("lease %d is released", i)
		lease.Release()
		clear(lease.files)
		return
	}
	m.logf("lease %d adds %q", i, f.text)
	lease.Add(f.hash)
	lease.files[f] = true
}

func (m *model) corrupt(f *modelFile) {
	if f.text != "" && m.disk.Corrupt(m.store.Path(f.hash), f.corrupt()) {
		m.logf("the disk corrupts %q", f.text)
		f.corruptions++
		f.mayBeDropped()
	}
}

func (m *model) ban(f *modelFile) {
	m.logf("%q is banned", f.text)
	f.banned = true
	f.mayBeDropped()
	before := *f
	if _, err := m.call("Erase", f, m.store.Erase); err == nil && before.writing == 0 {
		m.require(!m.exists(f, m.disk.Content) && !m.exists(f, m.disk.Synced), "no power loss brings back an erased file: %q", f.text)
	}
}

func (m *model) crash() {
	m.logf("the process is killed")
	m.mount.Kill()
	if m.random.IntN(2) == 0 {
		m.logf("the power fails")
		m.disk.LosePower(m.random)
		m.capacity = max(m.capacity, m.disk.Used()) // deleted files may be back
	}
	m.start()
}

func (m *model) checkInvariants() {
	m.require(m.disk.Used() <= m.capacity, "writes together stay within the room: %d of %d bytes", m.disk.Used(), m.capacity)
	for _, f := range m.files {
		content, exists := m.disk.Content(m.store.Path(f.hash))
		corrupted := f.corruptions > 0 && content == f.corrupt()
		m.require(!exists || content == f.text || corrupted, "only a complete, synced content gets a name: %q is %q", f.text, content)
		m.require(exists || !m.store.Has(f.hash), "the store claims only files that exist: %q", f.text)
		m.require(!f.stored || (exists && content == f.text && m.store.Has(f.hash)), "a good file stays while it is wanted or leased: %q", f.text)
	}
}

func (m *model) checkChangesAreAnnounced() {
	presence := func(hash string) [2]bool { return [2]bool{m.store.Has(hash), m.store.Occupies(hash)} }
	for _, hash := range m.store.TakeChanged() {
		m.announced[hash] = presence(hash)
	}
	for _, f := range m.files {
		m.require(m.announced[f.hash] == presence(f.hash), "TakeChanged returns each file that came or went: %q", f.text)
	}
}

// quiesce ends the faults, and lets all operations finish.
func (m *model) quiesce() {
	m.faulty = false
	m.require(m.tasks.Finish(10_000), "operations end")
	m.checkInvariants()
}

// checkRoomIsExact shows that successes, refusals and failures have all returned the room that they had reserved.
func (m *model) checkRoomIsExact() {
	room := m.capacity - m.disk.Used()
	zeros := strings.Repeat("0", int(room)+1)
	_, err := m.store.Put(room+1, strings.NewReader(zeros))
	m.require(errors.Is(err, ErrNoRoom), "one byte more than the room is refused: %v", err)
	_, err = m.store.Put(room, strings.NewReader(zeros))
	m.require(err == nil, "a file that fills the room is stored: %v", err)
}

// Nobody has synced the name of a file that an operator copies into the directory.
func TestSyncCoversAdoptedFiles(t *testing.T) {
	disk := &countingDisk{}
	s := open(t, Config{Files: disk})
	must(t, s.Sync())
	must(t, os.WriteFile(s.Path(hashOf("roads")), []byte("roads"), 0o600))
	must(t, s.Verify(hashOf("roads")))
	before := disk.syncs
	must(t, s.Sync())
	if disk.syncs == before {
		t.Error("I20: Sync skips the directory")
	}
}
