package dataset

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
)

const tableRows = 1000

// tableFile has the columns a and b, which count the rows, and so many more that only the first row has.
func tableFile(sparse int) string {
	features := make([]string, tableRows)
	for i := range features {
		properties := fmt.Sprintf(`"a":%d,"b":%[1]d`, i)
		for ; sparse > 0; sparse-- {
			properties += fmt.Sprintf(`,"c%d":1`, sparse)
		}
		features[i] = `{"type":"Feature","geometry":null,"properties":{` + properties + `}}`
	}
	return `{"type":"FeatureCollection","features":[` + strings.Join(features, ",") + `]}`
}

// sortBy checks the answer to a sorted query, and waits for the builds that it causes.
func (l *lab) sortBy(x *index.Index, column string) {
	l.Helper()
	var first []byte
	page, err := x.Query(l.Context(), &model.Layer{}, geo.Query{Limit: 1, Sort: []geo.Sort{{Property: column, Descending: true}}}, func(feature []byte) error {
		first = slices.Clone(feature)
		return nil
	})
	counts := column == "a" || column == "b"
	if err != nil || page.Matched != tableRows || bytes.Contains(first, []byte(`"a":999`)) != counts {
		l.Errorf("sorted by %s: %s of %d, %v", column, first, page.Matched, err)
	}
	synctest.Wait()
}

// expectColumns checks the statistics, and that the folder has these column indexes and no temporary file.
func (l *lab) expectColumns(c *Cache, want ColumnStats) {
	l.Helper()
	files, _ := filepath.Glob(filepath.Join(l.indexes, "*.*.*"))
	for _, path := range files {
		info, err := os.Stat(path)
		l.must(err)
		want.Bytes += info.Size()
	}
	if got := c.ColumnStats(); got != want || len(files) != want.Open {
		l.Errorf("%+v in %q, want %+v", got, files, want)
	}
}

// stepper is a scheduler that lets one build pass for each value that it is sent.
type stepper struct {
	pass    chan error
	entered atomic.Int64
}

func (g *stepper) schedule(ctx context.Context, _ int64, work func(context.Context) error) error {
	g.entered.Add(1)
	select {
	case err := <-g.pass:
		if err != nil {
			return err
		}
	case <-ctx.Done():
	}
	return work(ctx)
}

func (g *stepper) open(result error) {
	g.pass <- result
	synctest.Wait()
}

// idleScheduler returns the scheduler of a node without other jobs.
func idleScheduler() Scheduler { return ScheduleOn(scheduler.New(scheduler.Config{})) }

func TestColumnsAreBuiltOnceAndOneAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		g := &stepper{pass: make(chan error)}
		c := l.start(Config{ColumnScheduler: g.schedule})
		spec := l.commit(tableFile(0))
		x := l.open(c, spec)
		l.expectColumns(c, ColumnStats{})
		for _, column := range []string{"a", "b", "a", "b", "unknown"} {
			l.sortBy(x, column)
		}
		l.expectColumns(c, ColumnStats{Pending: 2})
		if g.entered.Load() != 1 {
			t.Errorf("%d builds at once", g.entered.Load())
		}
		g.open(nil)
		g.open(context.Canceled) // preempted
		l.expectColumns(c, ColumnStats{Open: 1, Built: 1})
		l.sortBy(x, "b")
		g.open(nil)
		l.sortBy(x, "a")
		l.sortBy(x, "b")
		l.must(c.Prune(keep(spec), nil))
		l.expectColumns(c, ColumnStats{Open: 2, Built: 2})

		restarted := l.start(Config{ColumnScheduler: idleScheduler()})
		l.must(restarted.Prune(keep(spec), nil))
		x = l.open(restarted, spec)
		l.sortBy(x, "a")
		l.sortBy(x, "b")
		l.expectColumns(restarted, ColumnStats{Open: 2})
	})
}

func TestNewFileInheritsTheColumnIndexesOfItsPredecessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		c := l.start(Config{ColumnScheduler: idleScheduler()})
		old := l.commit(tableFile(0))
		l.sortBy(l.open(c, old), "a")
		next := l.commit(tableFile(1))
		x := l.open(c, next)
		c.InheritColumns(t.Context(), old, next)
		l.expectColumns(c, ColumnStats{Open: 2, Built: 2})
		l.sortBy(x, "a")
		l.expectColumns(c, ColumnStats{Open: 2, Built: 2})
	})
}

func TestDamagedColumnIndexIsRebuilt(t *testing.T) {
	for name, harm := range map[string]func(path string, content []byte) error{
		"deleted":      func(path string, _ []byte) error { return os.Remove(path) },
		"no folder":    func(path string, _ []byte) error { return os.RemoveAll(filepath.Dir(path)) },
		"empty":        func(path string, _ []byte) error { return os.Truncate(path, 0) },
		"half-written": func(path string, content []byte) error { return os.Truncate(path, int64(len(content)/2)) },
		"flipped bit": func(path string, content []byte) error {
			content[4*(tableRows-1)] ^= 1
			return errors.Join(os.WriteFile(path, content, 0o600), os.Chtimes(path, time.Time{}, time.Now()))
		},
	} {
		for _, restart := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, restart %t", name, restart), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					l := newLab(t)
					c := l.start(Config{ColumnScheduler: idleScheduler()})
					spec := l.commit(tableFile(0))
					x := l.open(c, spec)
					l.sortBy(x, "a")
					path := c.columnFiles(spec.Key())[0]
					content, err := os.ReadFile(path)
					l.must(errors.Join(err, harm(path, slices.Clone(content))))
					want := ColumnStats{Open: 1, Built: 2}
					if restart {
						c = l.start(Config{ColumnScheduler: idleScheduler()})
						want.Built = 1
						x = l.open(c, spec)
						l.must(os.WriteFile(filepath.Join(l.indexes, spec.Key()+".1"+temporaryEnding), content[:100], 0o600))
						l.must(c.Prune(keep(spec), nil))
					}
					l.sortBy(x, "a")
					l.sortBy(x, "a")
					l.expectColumns(c, want)
					if rebuilt, err := os.ReadFile(path); err != nil || !bytes.Equal(rebuilt, content) {
						t.Errorf("the file differs: %v", err)
					}
				})
			})
		}
	}
}

func TestFullDiskOnlyDelaysAColumnIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		c := l.start(Config{ColumnScheduler: idleScheduler(), ReserveBytes: 1000})
		x := l.open(c, l.commit(tableFile(0)))
		free := uint64(1000 + 12*tableRows - 1)
		c.statfs = func(string) (diskspace.Space, error) { return diskspace.Space{Size: 1 << 30, Free: free}, nil }
		l.sortBy(x, "a")
		free++
		time.Sleep(columnRetry - time.Second)
		l.must(c.Prune(nil, nil))
		l.sortBy(x, "a")
		l.expectColumns(c, ColumnStats{Failed: 1})
		time.Sleep(2 * time.Second)
		l.sortBy(x, "a")
		l.expectColumns(c, ColumnStats{Open: 1, Built: 1, Failed: 1})
	})
}

func TestLimitsOfColumnIndexes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, test := range []struct {
			config Config
			want   ColumnStats
		}{
			{Config{}, ColumnStats{}},
			{Config{ColumnScheduler: idleScheduler(), MaxMemory: 2*24*tableRows - 1}, ColumnStats{Failed: 1}},
			{Config{ColumnScheduler: idleScheduler(), MaxMemory: 2 * 24 * tableRows}, ColumnStats{Open: 1, Built: 1}},
		} {
			l := newLab(t)
			c := l.start(test.config)
			l.sortBy(l.open(c, l.commit(tableFile(0))), "a")
			l.expectColumns(c, test.want)
		}
		const sparse = 30
		l := newLab(t)
		c := l.start(Config{ColumnScheduler: idleScheduler()})
		x := l.open(c, l.commit(tableFile(sparse)))
		for i := range sparse {
			l.sortBy(x, fmt.Sprint("c", i+1))
		}
		fit := 2 * x.Size() / (12 * tableRows)
		l.expectColumns(c, ColumnStats{Open: int(fit), Built: fit, Failed: sparse - fit})
	})
}

// One column has its index, one is being built, and one waits.
func TestColumnIndexesEndWithTheirData(t *testing.T) {
	for name, end := range map[string]func(*Cache, Spec) error{
		"removed": func(c *Cache, spec Spec) error { return c.Prune(keep(spec), func(string) bool { return true }) },
		"replaced": func(c *Cache, spec Spec) error {
			c.Discard(spec)
			synctest.Wait()
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLab(t)
				g := &stepper{pass: make(chan error)}
				c := l.start(Config{ColumnScheduler: g.schedule})
				spec := l.commit(tableFile(1))
				x := l.open(c, spec)
				for _, column := range []string{"a", "b", "c1"} {
					l.sortBy(x, column)
				}
				g.open(nil)
				l.expectColumns(c, ColumnStats{Open: 1, Built: 1, Pending: 2})
				l.must(end(c, spec))
				l.expectOnDisk()
				l.expectColumns(c, ColumnStats{Built: 1})
			})
		})
	}
}

func TestCloseEndsAColumnBuild(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		g := &stepper{pass: make(chan error)}
		c := l.start(Config{ColumnScheduler: g.schedule})
		spec := l.commit(tableFile(0))
		x := l.open(c, spec)
		l.sortBy(x, "a")
		c.Close()
		l.expectColumns(c, ColumnStats{})
		l.sortBy(x, "b")
		l.expectOnDisk(spec)
	})
}
