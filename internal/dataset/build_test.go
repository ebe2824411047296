package dataset

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestIndexesLeaveTheReserveOfTheDisk(t *testing.T) {
	for name, test := range map[string]struct {
		disk   unix.Statfs_t
		onDisk bool
	}{
		"the reserve is free":       {unix.Statfs_t{Bsize: 10, Blocks: 1000, Bavail: 100}, true},
		"less than the reserve":     {unix.Statfs_t{Bsize: 10, Blocks: 1000, Bavail: 99}, false},
		"a quarter of a small disk": {unix.Statfs_t{Bsize: 10, Blocks: 80, Bavail: 20}, true},
		"less than a quarter":       {unix.Statfs_t{Bsize: 10, Blocks: 80, Bavail: 19}, false},
		"a disk without a size":     {unix.Statfs_t{}, true},
	} {
		l := newLab(t)
		c := l.start(Config{ReserveBytes: 1000})
		c.statfs = func(_ int, disk *unix.Statfs_t) error {
			*disk = test.disk
			return nil
		}
		if x := l.open(c, l.commit(pointsFile(3))); x.Len() != 3 || (x.Path() != "") != test.onDisk {
			t.Errorf("%s: %d features in %q", name, x.Len(), x.Path())
		}
		if !test.onDisk {
			l.expectOnDisk()
		}
	}
}

func TestSizeOfAnIndexIsLimited(t *testing.T) {
	m := &meter{job: &job{Spec: newLab(t).commit("")}, written: 16<<30 - 1, ended: t.Context().Err, write: func([]byte) error { return nil }}
	for _, want := range []error{nil, ErrInvalid} {
		if _, err := m.Write([]byte{0}); !errors.Is(err, want) {
			t.Errorf("at %d bytes: %v", m.written, err)
		}
	}
}

func TestNumberOfPropertiesIsLimited(t *testing.T) {
	l := newLab(t)
	var more strings.Builder
	for i := range 100_000 {
		fmt.Fprintf(&more, `"%d":1,`, i)
	}
	spec := l.commit(strings.Replace(pointsFile(1), `"n":`, more.String()+`"n":`, 1))
	if err := l.start(Config{}).Import(t.Context(), spec, nil); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "more than 100000 different properties") {
		t.Error(err)
	}
}
