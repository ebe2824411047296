package node

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

func entry(environment string, index uint64, phase Phase) Entry {
	return Entry{
		Time: "2026-01-02T03:04:05.000Z", Incarnation: "i1", Epoch: 1, Environment: environment,
		ActivationIndex: index, Term: 2, Deployment: environment + "-20260102-030405", Commit: "c1", Digest: "d1", Phase: phase,
	}
}

func TestJournalKeepsTheLastEntryOfEachEnvironment(t *testing.T) {
	path := filepath.Join(t.TempDir(), "journal.jsonl")
	journal, last, err := openJournal(durable.Files{FS: durable.Disk{}}, path)
	if err != nil || len(last) != 0 {
		t.Fatal(last, err)
	}
	for _, e := range []Entry{entry("a", 1, Intent), entry("a", 1, Active), entry("b-c", 4, Intent), entry("a", 2, Intent)} {
		if err := journal.Append(e); err != nil {
			t.Fatal(err)
		}
	}
	if err := journal.Close(); err != nil {
		t.Fatal(err)
	}
	journal, last, err = openJournal(durable.Files{FS: durable.Disk{}}, path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = journal.Close() }()
	if len(last) != 2 || last["a"] != entry("a", 2, Intent) || last["b-c"] != entry("b-c", 4, Intent) {
		t.Errorf("%+v", last)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info.Mode(), err)
	}
}

// An incomplete last line is cut off, because the step that it announces had not begun (I2).
func TestJournalCutsATornTail(t *testing.T) {
	whole, err := json.Marshal(entry("a", 1, Active))
	if err != nil {
		t.Fatal(err)
	}
	for name, tail := range map[string]string{
		"a beginning":            string(whole[:40]),
		"zeros":                  string(make([]byte, 40)),
		"a beginning and zeros":  string(whole[:40]) + "\x00\x00",
		"all but the end":        string(whole),
		"all, and zero for it":   string(whole) + "\x00",
		"all, and several zeros": string(whole) + "\x00\x00\x00",
	} {
		t.Run(name, func(t *testing.T) { cutsTornTail(t, whole, tail) })
	}
}

func cutsTornTail(t *testing.T, whole []byte, tail string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "journal.jsonl")
	torn := append(append(bytes.Clone(whole), '\n'), tail...)
	if err := os.WriteFile(path, torn, 0o600); err != nil {
		t.Fatal(err)
	}
	journal, last, err := openJournal(durable.Files{FS: durable.Disk{}}, path)
	if err != nil || last["a"].ActivationIndex != 1 {
		t.Fatal(last, err)
	}
	if err := journal.Append(entry("a", 2, Intent)); err != nil {
		t.Fatal(err)
	}
	_ = journal.Close()
	found, err := os.ReadFile(path)
	if err != nil || bytes.Count(found, []byte("\n")) != 2 || bytes.Contains(found, []byte("}{")) {
		t.Errorf("%s, %v", found, err)
	}
}

func TestJournalRefusesDamage(t *testing.T) {
	whole, err := json.Marshal(entry("a", 1, Active))
	if err != nil {
		t.Fatal(err)
	}
	for name, line := range map[string]string{
		"not JSON":        "nonsense",
		"two objects":     string(whole) + string(whole),
		"unknown field":   strings.Replace(string(whole), `"term"`, `"terms"`, 1),
		"unknown phase":   strings.Replace(string(whole), `"Active"`, `"Actve"`, 1),
		"no environment":  strings.Replace(string(whole), `"environment":"a"`, `"environment":""`, 1),
		"index zero":      strings.Replace(string(whole), `"activationIndex":1`, `"activationIndex":0`, 1),
		"a flipped brace": strings.Replace(string(whole), `{`, `z`, 1),
	} {
		path := filepath.Join(t.TempDir(), "journal.jsonl")
		if err := os.WriteFile(path, []byte(string(whole)+"\n"+line+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		_, _, err := openJournal(durable.Files{FS: durable.Disk{}}, path)
		if !errors.Is(err, errJournal) || !strings.Contains(err.Error(), "line 2") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A flipped bit anywhere is found, or changes nothing. If it damages the last line break, the line is not taken for an
// incomplete one.
func TestFlippedBitInTheJournalIsFound(t *testing.T) {
	path := filepath.Join(t.TempDir(), "journal.jsonl")
	journal, _, err := openJournal(durable.Files{FS: durable.Disk{}}, path)
	if err != nil {
		t.Fatal(err)
	}
	for _, phase := range []Phase{Intent, Active} {
		if err := journal.Append(entry("a", 1, phase)); err != nil {
			t.Fatal(err)
		}
	}
	if err := journal.Close(); err != nil {
		t.Fatal(err)
	}
	verified, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for bit := range len(verified) * 8 {
		damaged := bytes.Clone(verified)
		damaged[bit/8] ^= 1 << (bit % 8)
		last, size, err := readJournal(bytes.NewReader(damaged))
		if err != nil && !strings.Contains(err.Error(), journalRemedy) {
			t.Errorf("bit %d of byte %d: nobody says what to do: %v", bit%8, bit/8, err)
		}
		if err == nil && (size != int64(len(verified)) || last["a"] != entry("a", 1, Active)) {
			t.Errorf("bit %d of byte %d is not found: %+v", bit%8, bit/8, last)
		}
	}
}

// After a failed write nothing more is written, because the content of the disk is unknown.
func TestJournalStopsAtTheFirstFailure(t *testing.T) {
	journal, _, err := openJournal(durable.Files{FS: durable.Disk{}}, filepath.Join(t.TempDir(), "journal.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	if err := journal.file.Close(); err != nil {
		t.Fatal(err)
	}
	first := journal.Append(entry("a", 1, Intent))
	second := journal.Append(entry("a", 1, Intent))
	if !errors.Is(first, errJournal) || !errors.Is(second, first) {
		t.Errorf("%v, %v", first, second)
	}
}

func FuzzParseEntry(f *testing.F) {
	for _, phase := range []Phase{Intent, Active, Resumed} {
		line, err := json.Marshal(entry("production", 7, phase))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(line)
		f.Add(line[:len(line)/2])
	}
	f.Add([]byte(`{"phase":"Active"}`))
	f.Fuzz(func(t *testing.T, line []byte) {
		e, err := ParseEntry(line)
		if err != nil {
			return
		}
		again, err := json.Marshal(e)
		if err != nil {
			t.Fatal(err)
		}
		back, err := ParseEntry(again)
		if err != nil || back != e {
			t.Errorf("%+v became %+v, %v", e, back, err)
		}
	})
}

// brokenJournal is a disk on which the journal can be read, and takes no new lines.
type brokenJournal struct{ durable.Disk }

func (d brokenJournal) OpenFile(name string, flag int, mode os.FileMode) (durable.File, error) {
	file, err := d.Disk.OpenFile(name, flag, mode)
	if filepath.Base(name) == "journal.jsonl" {
		return unsynced{file}, err
	}
	return file, err
}

type unsynced struct{ durable.File }

func (unsynced) Sync() error { return syscall.EIO }

// A node that cannot begin because of its journal holds nothing, so that it can try again as often as it takes.
func TestStartWithABrokenJournal(t *testing.T) {
	l := newLab(t)
	n := l.open()
	l.begin("points.geojson", "cities")
	l.activate()
	if _, err := n.CatchUp(t.Context(), l.store.State()); err != nil {
		t.Fatal(err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	l.disk = brokenJournal{}
	if _, err := l.tryOpen(); !errors.Is(err, syscall.EIO) {
		t.Fatalf("it begins: %v", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	if err := l.registry.Close(ctx); err != nil {
		t.Errorf("something is still held: %v", err)
	}
}

func TestJournalLinesWithoutADigest(t *testing.T) {
	for _, spoil := range []func(*Entry){func(e *Entry) { e.Digest = "" }, func(e *Entry) { e.Environment = "" }, func(e *Entry) { e.ActivationIndex = 0 }} {
		e := entry("production", 1, Active)
		spoil(&e)
		if e.Phase != Active {
			t.Fatal(e)
		}
		line, err := e.line()
		if err != nil {
			t.Fatal(err)
		}
		if got, err := ParseEntry(line); err == nil {
			t.Errorf("%s became %+v", line, got)
		}
	}
}

func TestOrderOfActivationsAcrossEpochs(t *testing.T) {
	e := Entry{Epoch: 2, ActivationIndex: 5}
	for other, want := range map[[2]uint64]bool{{3, 1}: true, {2, 6}: true, {2, 5}: false, {1, 9}: false} {
		if got := e.after(other[0], other[1]); got != want {
			t.Errorf("epoch and index %v: %t", other, got)
		}
	}
}

// I2: however long a node runs, its journal is bounded, and has the last activation of a quiet environment.
func TestJournalIsCompacted(t *testing.T) {
	files := durable.Files{FS: durable.Disk{}}
	path := filepath.Join(t.TempDir(), "journal.jsonl")
	journal, _, err := openJournal(files, path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = journal.Close() }()
	journal.limit = 4000
	if err := journal.Append(entry("quiet", 7, Intent)); err != nil {
		t.Fatal(err)
	}
	for index := uint64(1); index <= 40; index++ {
		if err := journal.Append(entry("busy", index, Intent), entry("busy", index, Active)); err != nil {
			t.Fatal(err)
		}
		content, _ := os.ReadFile(path) // a missing file has no entries
		last, _, err := readJournal(bytes.NewReader(content))
		if err != nil || len(content) > 4000 || last["quiet"] != entry("quiet", 7, Intent) || last["busy"] != entry("busy", index, Active) {
			t.Fatalf("after activation %d: %d bytes, %+v, %v", index, len(content), last, err)
		}
	}
}
