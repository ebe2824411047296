package identity

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The recorded progress of a peer's disk only grows, belongs to one incarnation, and survives a restart.
func TestProgressIsRemembered(t *testing.T) {
	dir := t.TempDir()
	p, err := OpenProgress(dir, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	p.Note("a", "a1", Position{5, 100})
	p.Note("a", "a1", Position{4, 120})
	p.Note("b", "", Position{9, 9})
	if got := p.Of("a", "a1"); got != (Position{5, 120}) {
		t.Errorf("%+v", got)
	}
	if err := p.Save(); err != nil {
		t.Fatal(err)
	}
	again, err := OpenProgress(dir, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if got := again.Of("a", "a1"); got != (Position{5, 120}) {
		t.Errorf("after a restart: %+v", got)
	}
	if again.Of("a", "a2") != (Position{}) || again.Of("b", "") != (Position{}) {
		t.Error("another incarnation is taken for the one that is known")
	}
	again.Note("a", "a2", Position{6, 7})
	if again.Of("a", "a1") != (Position{}) || again.Of("a", "a2") != (Position{6, 7}) {
		t.Error("a new incarnation does not begin anew")
	}
}

// everyBitCounts flips each bit of a file in turn, and checks that the file is then never accepted.
func everyBitCounts(t *testing.T, content []byte, read func([]byte) (any, bool)) {
	t.Helper()
	for at := range content {
		for bit := range 8 {
			damaged := bytes.Clone(content)
			damaged[at] ^= 1 << bit
			if what, ok := read(damaged); ok {
				t.Fatalf("bit %d at %d is flipped, and it reads %+v", bit, at, what)
			}
		}
	}
}

// A damaged progress file is always noticed, logged and ignored, because a number that is too high would make a peer
// give up a sound disk. Files from builds without checksums can still be read.
func TestDamagedProgressIsForgotten(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, progressFile)
	quiet := slog.New(slog.DiscardHandler)
	p, err := OpenProgress(dir, quiet)
	if err != nil {
		t.Fatal(err)
	}
	p.Note("a", "a1", Position{5, 100})
	p.Note("b", "b1", Position{5, 107})
	if err := p.Save(); err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	everyBitCounts(t, content, func(damaged []byte) (any, bool) { return parse[peers](damaged) })
	for name, content := range map[string]string{"empty": "", "cut": string(content[:len(content)/2]), "null": "null\n"} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		var said bytes.Buffer
		p, err := OpenProgress(dir, slog.New(slog.NewTextHandler(&said, nil)))
		if err != nil || len(p.peers) > 0 || !strings.Contains(said.String(), path) {
			t.Errorf("%s: %v, %v, %q", name, p, err, said.String())
		}
	}
	before := "{\n  \"a\": {\n    \"incarnation\": \"a1\",\n    \"term\": 5,\n    \"index\": 100\n  }\n}\n"
	if err := os.WriteFile(path, []byte(before), 0o600); err != nil {
		t.Fatal(err)
	}
	if p, err := OpenProgress(dir, quiet); err != nil || p.Of("a", "a1") != (Position{5, 100}) {
		t.Errorf("of an earlier build: %v, %v", p, err)
	}
}

func TestProgressFileMayLackOnlyAFewIdleEntries(t *testing.T) {
	for name, test := range map[string]struct {
		id, incarnation string
		position        Position
		lastChange      uint64
		want            bool
	}{
		"idle entries":        {"a", "1", Position{Term: 2, Index: 120}, 100, true},
		"a peer that is down": {"a", "1", Position{Term: 2, Index: 100}, 500, true},
		"too many entries":    {"a", "1", Position{Term: 2, Index: 121}, 100, false},
		"a change":            {"a", "1", Position{Term: 2, Index: 101}, 101, false},
		"a vote":              {"a", "1", Position{Term: 3, Index: 100}, 100, false},
		"another directory":   {"a", "2", Position{Term: 2, Index: 100}, 100, false},
		"another peer":        {"b", "1", Position{Term: 2, Index: 100}, 100, false},
	} {
		p, err := OpenProgress(t.TempDir(), slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		p.Note("a", "1", Position{Term: 2, Index: 100})
		if err := p.Save(); err != nil {
			t.Fatal(err)
		}
		p.Note(test.id, test.incarnation, test.position)
		if got := p.Covers(test.lastChange); got != test.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
