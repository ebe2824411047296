package backup

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// smallDisk is a disk of 100 backups, so Raft's reserve is 10. It has the bench's directory, and what others use.
type smallDisk struct {
	*bench

	// unit is the size of one backup, in bytes. The other fields count such units.
	unit, others, headroom int64
	// least is the least free space that was measured, in bytes.
	least int64
}

const (
	diskUnits    = 100
	reserveUnits = 10
)

func newSmallDisk(t *testing.T) *smallDisk {
	unit := int64(len(backupOf(t, stateOf(t, labID))))
	return &smallDisk{bench: newBench(t), unit: unit, least: diskUnits * unit}
}

func (d *smallDisk) statfs() (diskspace.Space, error) {
	free := (diskUnits - d.others) * d.unit
	entries, err := os.ReadDir(d.dir)
	for _, e := range entries {
		info, statErr := e.Info()
		if statErr != nil {
			d.t.Fatal(statErr)
		}
		free -= info.Size()
	}
	d.least = min(d.least, free)
	return diskspace.Space{Size: uint64(diskUnits * d.unit), Free: uint64(free)}, err
}

func (d *smallDisk) start(keep int) *Saver {
	s := d.saver("node1", func(c *Config) {
		c.Keep = keep
		c.Headroom = func() int64 { return d.headroom * d.unit }
	})
	s.statfs = d.statfs
	return s
}

// saveHourly returns the names of the new backups, the newest first.
func (d *smallDisk) saveHourly(s *Saver, count int) (names []string) {
	d.t.Helper()
	for range count {
		d.now = d.now.Add(time.Hour)
		d.once(s, time.Hour)
		names = slices.Insert(names, 0, scheduledName("lab", labID, "node1", d.now, 1))
	}
	return names
}

func TestOldestBackupsMakeRoom(t *testing.T) {
	for name, test := range map[string]struct {
		others, headroom int64
		keep, kept       int
		limited          bool
	}{
		"enough room":                      {others: 50, keep: 7, kept: 7},
		"exactly enough room":              {others: 73, keep: 7, kept: 7},
		"a second reserve is left to data": {others: 75, keep: 28, kept: 5, limited: true},
		"the next commit needs more":       {others: 50, headroom: 36, keep: 28, kept: 4, limited: true},
		"no headroom even with two":        {others: 50, headroom: 90, keep: 28, kept: 2, limited: true},
		"only Raft's reserve is left":      {others: 87, keep: 28, kept: 2, limited: true},
		"one is configured":                {others: 88, keep: 1, kept: 1},
	} {
		t.Run(name, func(t *testing.T) {
			d := newSmallDisk(t)
			d.others = test.others
			d.headroom = test.headroom
			s := d.start(test.keep)
			saved := d.saveHourly(s, 10)
			if got := d.files(); !slices.Equal(got, saved[:test.kept]) {
				t.Errorf("kept %q, want the newest %d", got, test.kept)
			}
			if d.least < reserveUnits*d.unit {
				t.Errorf("only %d bytes were free, and the reserve is %d", d.least, reserveUnits*d.unit)
			}
			restarted := d.start(test.keep)
			d.once(restarted, time.Hour)
			for _, status := range []Status{s.Status(), restarted.Status()} {
				if status.Kept != test.kept || status.Keep != test.keep || status.LimitedByDisk != test.limited {
					t.Errorf("the status is %+v", status)
				}
			}
		})
	}
}

func TestYoungDirectoryIsNotLimitedByTheDisk(t *testing.T) {
	d := newSmallDisk(t)
	s := d.start(28)
	d.saveHourly(s, 3)
	if status := s.Status(); status.Kept != 3 || status.LimitedByDisk {
		t.Errorf("the status is %+v", status)
	}
}

// On a full disk the backup fails. The newest two stay, and one that is dated in the future is deleted instead.
func TestNewestTwoBackupsSurviveAFullDisk(t *testing.T) {
	d := newSmallDisk(t)
	s := d.start(28)
	saved := d.saveHourly(s, 5)
	future := scheduledName("lab", labID, "node2", d.now.AddDate(1, 0, 0), 1)
	if err := os.WriteFile(filepath.Join(d.dir, future), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	d.others = 88
	d.now = d.now.Add(time.Hour)
	if _, err := s.once(t.Context()); !errors.Is(err, errNoRoom) {
		t.Errorf("the backup ended with %v", err)
	}
	want := saved[:2]
	if got := d.files(); !slices.Equal(got, want) {
		t.Errorf("kept %q, want %q", got, want)
	}

	d.others = 0
	d.saveHourly(s, 1)
	if status := s.Status(); status.Err != nil || status.LimitedByDisk {
		t.Errorf("with room again, the status is %+v", status)
	}
}

func TestLeftoverIsRemovedBeforeABackupHasToGo(t *testing.T) {
	d := newSmallDisk(t)
	s := d.start(28)
	d.saveHourly(s, 4)
	leftover := filepath.Join(d.dir, "."+scheduledName("lab", labID, "node1", d.now, 1)+".77.new")
	if err := os.WriteFile(leftover, make([]byte, 85*d.unit), 0o600); err != nil {
		t.Fatal(err)
	}
	d.saveHourly(s, 1)
	if got := d.files(); len(got) != 5 {
		t.Errorf("kept %q", got)
	}
}

func TestDiskThatCannotBeMeasuredHasNoLimit(t *testing.T) {
	for _, err := range []error{nil, errors.ErrUnsupported} { // some network file systems report a size of zero
		d := newSmallDisk(t)
		s := d.start(28)
		s.statfs = func() (diskspace.Space, error) { return diskspace.Space{}, err }
		if saved := d.saveHourly(s, 4); !slices.Equal(d.files(), saved) {
			t.Errorf("%v: kept %q", err, d.files())
		}
	}
}

func TestEvictionCountsTheSizeOfEachDeletedBackup(t *testing.T) {
	sizes := []int64{1000, 1, 300, 20, 5} // the newest first
	for _, test := range []struct {
		budget, left int64
		kept         int
	}{
		{budget: 0, left: 0, kept: 5},
		{budget: -5, left: 0, kept: 4},
		{budget: -6, left: 19, kept: 3},
		{budget: -26, left: 299, kept: 2},
		{budget: -400, left: -75, kept: 2},
	} {
		d := newSmallDisk(t)
		s := d.start(28)
		names := d.saveHourly(s, len(sizes))
		for i, name := range names {
			if err := os.Truncate(filepath.Join(d.dir, name), sizes[i]); err != nil {
				t.Fatal(err)
			}
		}
		backups, err := listScheduled(t.Context(), s.store, labID)
		if err != nil {
			t.Fatal(err)
		}
		left, kept, err := s.evict(t.Context(), test.budget, backups)
		if err != nil || left != test.left || len(kept) != test.kept {
			t.Errorf("a budget of %d became %d with %d backups (%v), want %d with %d", test.budget, left, len(kept), err, test.left, test.kept)
		}
		if got := d.files(); !slices.Equal(got, names[:test.kept]) {
			t.Errorf("a budget of %d kept %q, want the newest %d", test.budget, got, test.kept)
		}
	}
}

func TestIncompleteBackupMakesNoRoom(t *testing.T) {
	d := newSmallDisk(t)
	s := d.start(28)
	saved := d.saveHourly(s, 5)
	d.others = 85
	d.state = stateWithLostFile(t, labID)
	d.now = d.now.Add(time.Hour)
	if _, err := s.once(t.Context()); !errors.Is(err, errNoRoom) {
		t.Errorf("the backup ended with %v", err)
	}
	if got := d.files(); !slices.Equal(got, saved) {
		t.Errorf("kept %q, want %q", got, saved)
	}
}

func TestLatestStateIsNotEvictedAfterTheClockWasSetBack(t *testing.T) {
	d := newSmallDisk(t)
	s := d.start(28)
	d.saveHourly(s, 3)
	d.now = d.now.Add(-10 * time.Hour)
	d.state = stateOf(t, labID, &pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "work"}}})
	d.once(s, time.Hour)
	latest := scheduledName("lab", labID, "node1", d.now, 2)
	d.now = d.now.Add(20 * time.Hour)
	d.others = 90
	if _, err := s.once(t.Context()); !errors.Is(err, errNoRoom) || !slices.Contains(d.files(), latest) {
		t.Errorf("the backup ended with %v, and left %q", err, d.files())
	}
}
