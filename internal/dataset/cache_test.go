package dataset

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/confined"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestChildBuildsTheSameIndex(t *testing.T) {
	var built [][]byte
	for _, executable := range []string{"", os.Args[0]} {
		l := newLab(t)
		c := l.start(Config{Executable: executable})
		spec := l.commit(pointsFile(large))
		var steps []int64
		l.must(c.Import(t.Context(), spec, func(done int64) { steps = append(steps, done) }))
		if len(steps) < 3 || !slices.IsSorted(steps) || slices.Max(steps) > spec.Size() || slices.Max(steps) < spec.Size()/2 {
			t.Errorf("progress in %d bytes: %v", spec.Size(), steps)
		}
		x := l.open(c, spec)
		if got, err := x.Get(t.Context(), &model.Layer{}, "9000", nil, geo.CRS{}); err != nil || !bytes.HasSuffix(got, []byte(`{"n":9000}}`)) {
			t.Errorf("%s, %v", got, err)
		}
		content, err := os.ReadFile(x.Path())
		l.must(err)
		built = append(built, content)
		if _, err := c.Open(t.Context(), l.commit(pointsFile(large)+"]")); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "line 12000,") {
			t.Errorf("a broken file: %v", err)
		}
		l.expectOnDisk(spec)
	}
	if !bytes.Equal(built[0], built[1]) {
		t.Error("the indexes differ")
	}
}

// Only a fault of the file fails a deployment for good.
func TestWhoIsAtFault(t *testing.T) {
	exiting := func(code int) string {
		path := filepath.Join(t.TempDir(), "child")
		if err := os.WriteFile(path, fmt.Appendf(nil, "#!/bin/sh\nread -r job\nexit %d\n", code), 0o700); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for want, test := range map[string]struct {
		config  Config
		harm    func(path string) error
		invalid bool
	}{
		"does not exist on this node":  {harm: os.Remove},
		"was changed":                  {harm: func(path string) error { return os.Truncate(path, 100) }},
		"took longer than 1ns":         {config: Config{MaxTime: 1}},
		"ended early":                  {config: Config{Executable: exiting(1)}},
		"more than 1024 MiB of memory": {config: Config{Executable: exiting(confined.ExitMemory)}, invalid: true},
	} {
		l := newLab(t)
		c := l.start(test.config)
		spec := l.commit(pointsFile(large))
		spec.IDColumn = "\n" // ends the line that the script reads
		if test.harm != nil {
			l.must(test.harm(filepath.Join(l.data, spec.Files[0].SHA256)))
		}
		for range 2 {
			if _, err := c.Open(t.Context(), spec); err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, ErrInvalid) != test.invalid {
				t.Errorf("%v, want %s", err, want)
			}
		}
		if again := l.reads.Load() == 2; again == test.invalid {
			t.Errorf("%s: tried again: %t", want, again)
		}
		l.expectOnDisk()
	}
}

func TestCallersShareOneImport(t *testing.T) {
	l := newLab(t)
	c := l.start(Config{})
	spec := l.commit(pointsFile(large))
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() {
			if err := c.Import(t.Context(), spec, nil); err != nil {
				t.Error(err)
			}
		})
	}
	wait.Done(t, callers.Wait)
	if l.reads.Load() != 1 {
		t.Errorf("%d imports", l.reads.Load())
	}
}

func TestStartUsesTheIndexUnlessItIsDamaged(t *testing.T) {
	l := newLab(t)
	spec := l.commit(pointsFile(3))
	path := l.open(l.start(Config{}), spec).Path()
	l.open(l.start(Config{}), spec)
	if l.reads.Load() != 1 {
		t.Fatal("the file was imported again")
	}
	content, err := os.ReadFile(path)
	l.must(err)
	for _, damaged := range [][]byte{nil, content[:len(content)/2], make([]byte, len(content)), bytes.Replace(content, []byte("[7,51]"), []byte("[8,51]"), 1)} {
		l.must(os.WriteFile(path, damaged, 0o600))
		if got := l.open(l.start(Config{}), spec).Geometry(0); string(got) != shape("Point", "[7,51]") {
			t.Errorf("%s", got)
		}
	}
}

func TestIndexInMemoryIfTheDiskTakesNone(t *testing.T) {
	l := newLab(t)
	l.must(os.WriteFile(l.indexes, nil, 0o600)) // a file in the place of the folder stops root too
	c := l.start(Config{Executable: os.Args[0], MaxHeapBytes: 2 << 20})
	if x := l.open(c, l.commit(pointsFile(large))); x.Path() != "" || x.Len() != large {
		t.Errorf("%d features in %q", x.Len(), x.Path())
	}
	if _, err := c.Open(t.Context(), l.commit(pointsFile(large+1))); !errors.Is(err, ErrNoRoom) || errors.Is(err, ErrInvalid) {
		t.Errorf("a second one: %v", err)
	}
}

func TestKeys(t *testing.T) {
	key := func(change func(*model.DataSource, *model.Layer)) string {
		source := model.DataSource{Type: model.TypeCSV, Data: model.DataFile{Path: "a/f", SHA256: "1"}}
		layer := model.Layer{}
		change(&source, &layer)
		return SpecOf(source, &layer).Key()
	}
	seen := map[string]string{}
	for name, change := range map[string]func(s *model.DataSource, l *model.Layer){
		"nothing": func(*model.DataSource, *model.Layer) {},
		"content": func(s *model.DataSource, _ *model.Layer) { s.Data.SHA256 = "2" },
		"type":    func(s *model.DataSource, _ *model.Layer) { s.Type = model.TypeGeoJSON },
		"dialect": func(s *model.DataSource, _ *model.Layer) {
			s.Type = model.TypeGeoJSON
			s.Dialect = model.Dialect(4)
		},
		"option":     func(s *model.DataSource, _ *model.Layer) { s.Options.X = "east" },
		"fileColumn": func(s *model.DataSource, _ *model.Layer) { s.Options.FileColumn = "f" },
		"its value": func(s *model.DataSource, _ *model.Layer) {
			s.Options.FileColumn = "f"
			s.Data.Path = "b/f"
		},
		"table": func(_ *model.DataSource, l *model.Layer) { l.Table = "t" },
		"srid":  func(_ *model.DataSource, l *model.Layer) { l.SRID = 3857 },
		"listed type": func(_ *model.DataSource, l *model.Layer) {
			l.Properties = []model.Property{{Name: "zip", Type: "string"}}
		},
	} {
		if other := seen[key(change)]; other != "" {
			t.Errorf("%s and %s have one key", name, other)
		}
		seen[key(change)] = name
	}
	if seen[key(func(s *model.DataSource, l *model.Layer) {
		s.Data.Path = "b/f"
		l.Title = "Copy"
	})] != "nothing" {
		t.Error("a copy in another folder has another key")
	}
}

// A child that is killed, as by the OOM killer, is retried twice.
func TestKilledImportIsRetried(t *testing.T) {
	for kills, want := range map[int]error{1: nil, 2: nil, 3: ErrKilled} {
		l := newLab(t)
		child := filepath.Join(t.TempDir(), "child")
		attempts := filepath.Join(t.TempDir(), "attempts")
		self, err := os.Executable()
		l.must(err)
		script := fmt.Sprintf("#!/bin/sh\necho >>%[1]q\n[ $(/usr/bin/wc -l <%[1]q) -le %[2]d ] && kill -9 $$\nexec %[3]q \"$@\"\n", attempts, kills, self)
		l.must(os.WriteFile(child, []byte(script), 0o700))
		err = l.start(Config{Executable: child}).Import(t.Context(), l.commit(pointsFile(large)), nil)
		started, _ := os.ReadFile(attempts) // a missing file counts as none
		if !errors.Is(err, want) || errors.Is(err, ErrInvalid) || len(started) != min(kills+1, 3) {
			t.Errorf("%d kills: %v after %d attempts", kills, err, len(started))
		}
	}
}
