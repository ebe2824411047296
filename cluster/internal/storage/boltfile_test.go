package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

var flips = flag.Int("flips", 600, "how many bits of a log to flip, one at a time; 0: all")

// contents returns everything that raft stores in the file of its log, as text.
func contents(s *Disk) (string, error) {
	var b strings.Builder
	first, err := s.checked.FirstIndex()
	if err != nil {
		return "", err
	}
	last, err := s.checked.LastIndex()
	if err != nil {
		return "", err
	}
	fmt.Fprintln(&b, first, last)
	for index := first; index <= last; index++ {
		var log raft.Log
		if err := s.checked.GetLog(index, &log); err != nil {
			return "", err
		}
		fmt.Fprintf(&b, "%d %d %d %q %x\n", log.Index, log.Term, log.Type, log.Data, log.Extensions)
	}
	term, err := s.Votes.GetUint64([]byte("CurrentTerm"))
	if err != nil {
		return "", err
	}
	voted, err := s.Votes.Get([]byte("LastVoteCand"))
	fmt.Fprintln(&b, term, string(voted))
	return b.String(), err
}

const usedEntries = 24

// usedLog makes a log that was changed several times, so that its file also has unused pages.
func usedLog(t *testing.T, dir string) string {
	t.Helper()
	s := openDisk(t, dir)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(s.Votes.SetUint64([]byte("CurrentTerm"), 7))
	must(s.Votes.Set([]byte("LastVoteCand"), []byte(anonymousCandidate)))
	for index := uint64(1); index <= usedEntries; index++ {
		log := command(index, fmt.Sprintf("entry %d %s", index, strings.Repeat("x", int(index*40))))
		switch index % 5 {
		case 3:
			log = &raft.Log{Index: index, Term: 2, Type: raft.LogNoop}
		case 4:
			log = &raft.Log{Index: index, Term: 3, Type: raft.LogConfiguration, Data: []byte("node1 10.0.0.1:7701 voter")}
		}
		must(s.Log.StoreLog(log))
	}
	takeSnapshot(t, s, 3, 2)
	must(s.Log.DeleteRange(1, 3))
	must(s.Votes.SetUint64([]byte("CurrentTerm"), 8))
	want, err := contents(s)
	must(err)
	must(s.Close())
	return want
}

// A flipped bit anywhere in the file of the log is either found or changes nothing that is in use.
func TestFlippedBitInTheLogIsFound(t *testing.T) {
	flipEach(t, func(sound []byte) (bits []int) {
		step := 1
		if all := len(sound) * 8; *flips > 0 && all > *flips {
			step = all / *flips | 1
		}
		for bit := 0; bit < len(sound)*8; bit += step {
			bits = append(bits, bit)
		}
		return bits
	})
}

// The first key of a page can fall, and the last one rise, while the page stays in order. The entry then looks like a
// gap, and bbolt panics at a later write.
func TestFlippedBitInAKeyIsFound(t *testing.T) {
	flipEach(t, func(sound []byte) (bits []int) {
		const entryStart = 0x86 // in MessagePack, a map with the six fields of an entry
		for end := numberSize; end < len(sound); end++ {
			index := binary.BigEndian.Uint64(sound[end-numberSize:])
			if sound[end] == entryStart && index > 0 && index <= usedEntries {
				lowest := (end - 1) * 8
				bits = append(bits, lowest+2, lowest+3, lowest+7)
			}
		}
		return bits
	})
}

// A page's header has its kind, and the numbers of its elements and overflow pages. A few more overflow pages still lie
// inside the file, where they overlap other pages.
func TestFlippedBitInAPageHeaderIsFound(t *testing.T) {
	flipEach(t, func(sound []byte) (bits []int) {
		const (
			kind     = 8
			elements = 10
			overflow = 12
		)
		for page := 0; page < len(sound); page += os.Getpagesize() {
			for _, field := range []int{kind, elements, overflow} {
				lowest := (page + field) * 8
				bits = append(bits, lowest, lowest+1, lowest+2, lowest+3)
			}
		}
		return bits
	})
}

// The check relies on how bbolt lays out its pages. It must accept whatever bbolt writes, also an emptied or reused page.
func TestSoundLogIsNeverRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), LogFile)
	store, err := raftboltdb.New(raftboltdb.Options{Path: path, NoSync: true, BoltOptions: &bbolt.Options{NoFreelistSync: true}})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	random := rand.New(rand.NewPCG(1, 2))
	first := uint64(1)
	next := uint64(1)
	for step := range 1000 {
		cut := first + random.Uint64N(next-first+1)
		switch random.IntN(12) {
		case 0:
			err = store.DeleteRange(first, cut-1)
			first = cut
		case 1:
			err = store.DeleteRange(cut, next)
			next = cut
		case 2:
			err = errors.Join(store.DeleteRange(first, next), store.SetUint64([]byte(currentTermKey), next))
			first = next
		default:
			var batch []*raft.Log
			for range 1 + random.IntN(30) {
				batch = append(batch, command(next, strings.Repeat("x", 1<<random.IntN(14))))
				next++
			}
			err = store.StoreLogs(batch)
		}
		file, readErr := os.ReadFile(path)
		if err := errors.Join(err, readErr, walkBolt(bytes.NewReader(file), int64(len(file)))); err != nil {
			t.Fatalf("step %d: %v", step, err)
		}
	}
}

// flipEach flips the chosen bits of a used log, one at a time.
func flipEach(t *testing.T, choose func(sound []byte) (bits []int)) {
	dir := t.TempDir()
	want := usedLog(t, dir)
	path := filepath.Join(dir, LogFile)
	sound, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	bits := choose(sound)
	found := 0
	for _, bit := range bits {
		damaged := bytes.Clone(sound)
		damaged[bit/8] ^= 1 << (bit % 8)
		if err := os.WriteFile(path, damaged, 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := Open(dir, slog.New(slog.DiscardHandler), nil)
		if err != nil {
			if !errors.Is(err, failure.ErrDamagedLog) || !strings.Contains(err.Error(), JoinAnew) {
				t.Errorf("bit %d: %v", bit, err)
			}
			found++
			continue
		}
		if got, err := contents(s); err != nil || got != want {
			t.Errorf("bit %d of byte %d of page %d is not found: %v\n%.400s", bit%8, bit/8%4096, bit/8/4096, err, got)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if found == 0 {
		t.Error("no flipped bit was found")
	}
	t.Logf("%d of %d flipped bits matter", found, len(bits))
}
