package dataset

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
)

func TestIndexesLeaveTheReserveOfTheDisk(t *testing.T) {
	for name, test := range map[string]struct {
		disk   diskspace.Space
		onDisk bool
	}{
		"the reserve is free":       {diskspace.Space{Size: 10000, Free: 1000}, true},
		"less than the reserve":     {diskspace.Space{Size: 10000, Free: 990}, false},
		"a quarter of a small disk": {diskspace.Space{Size: 800, Free: 200}, true},
		"less than a quarter":       {diskspace.Space{Size: 800, Free: 190}, false},
		"a disk without a size":     {diskspace.Space{}, true},
	} {
		l := newLab(t)
		c := l.start(Config{ReserveBytes: 1000})
		c.statfs = func(string) (diskspace.Space, error) { return test.disk, nil }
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
