package dataset

import (
	"bytes"
	"context"
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
)

func allFiles(string) bool { return true }

func unpaced(int) {}

// rot changes a byte in the middle of a file as a disk would: in place, and without changing its time.
func (l *lab) rot(file *os.File) {
	l.Helper()
	info, err := file.Stat()
	l.must(err)
	var b [1]byte
	_, err = file.ReadAt(b[:], info.Size()/2)
	l.must(err)
	_, err = file.WriteAt([]byte{b[0] ^ 1}, info.Size()/2)
	l.must(err)
	if err := os.Chtimes(file.Name(), time.Time{}, info.ModTime()); !errors.Is(err, os.ErrNotExist) {
		l.must(err)
	}
}

func (l *lab) openForWriting(path string) *os.File {
	l.Helper()
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	l.must(err)
	l.Cleanup(func() { l.must(file.Close()) })
	return file
}

// I6: an index that changes while it is served is rebuilt, with its column indexes.
func TestScrubFindsSilentDamage(t *testing.T) {
	for name, deleted := range map[string]bool{"in place": false, "deleted but still mapped": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLab(t)
				c := l.start(Config{ColumnScheduler: idleScheduler()})
				spec := l.commit(tableFile(0))
				x := l.open(c, spec)
				other := l.open(c, l.commit(pointsFile(3)))
				l.sortBy(x, "a")
				good, err := os.ReadFile(x.Path())
				l.must(err)
				file := l.openForWriting(x.Path())
				if deleted {
					l.must(os.Remove(x.Path()))
				}
				if c.Scrub(t.Context(), allFiles, unpaced) {
					t.Fatal("intact indexes count as damaged")
				}

				l.rot(file)
				if c.Scrub(t.Context(), func(hash string) bool { return hash != spec.Files[0].SHA256 }, unpaced) {
					t.Fatal("an index was read that was not selected")
				}
				if !c.Scrub(t.Context(), allFiles, unpaced) || !x.Revoked() || other.Revoked() {
					t.Fatalf("revoked: the damaged index %v, the other one %v", x.Revoked(), other.Revoked())
				}
				if left := c.columnFiles(spec.Key()); len(left) > 0 {
					t.Errorf("column indexes of the damaged index are left: %q", left)
				}
				rebuilt, err := os.ReadFile(l.open(c, spec).Path())
				if err != nil || !bytes.Equal(rebuilt, good) {
					t.Errorf("the rebuilt index differs from the original: %v", err)
				}
				if c.Scrub(t.Context(), allFiles, unpaced) {
					t.Error("the damage is reported again after the rebuild")
				}
			})
		})
	}
}

func TestScrubFindsADamagedColumnIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		c := l.start(Config{ColumnScheduler: idleScheduler()})
		spec := l.commit(tableFile(0))
		x := l.open(c, spec)
		l.sortBy(x, "a")
		l.rot(l.openForWriting(c.columnFiles(spec.Key())[0]))
		if !c.Scrub(t.Context(), allFiles, unpaced) || x.Revoked() {
			t.Fatalf("the damage was missed, or the index itself was revoked (%v)", x.Revoked())
		}
		l.sortBy(x, "a")
		l.expectColumns(c, ColumnStats{Open: 1, Built: 2})
	})
}

// A scrub is paced, and one that is interrupted or overtaken by a removal stops reading, without a verdict.
func TestScrubIsPacedAndStops(t *testing.T) {
	l := newLab(t)
	c := l.start(Config{})
	x := l.open(c, l.commit(pointsFile(large)))
	var read int64
	if c.Scrub(t.Context(), allFiles, func(n int) { read += int64(n) }) || read < x.Size() {
		t.Errorf("%d of %d bytes were paced", read, x.Size())
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	stopsAtOnce := func(ctx context.Context, x *index.Index, stop func()) bool {
		reads := 0
		damaged := x.Scrub(ctx, func(int) {
			reads++
			stop()
		})
		return !damaged && reads == 1
	}
	if !stopsAtOnce(ctx, x, cancel) || x.Revoked() {
		t.Error("a cancelled scrub goes on, or revokes the index")
	}
	if !stopsAtOnce(t.Context(), x, x.Revoke) {
		t.Error("the scrub of a revoked index goes on")
	}
}
