package clusterapply

import (
	"slices"
	"testing"
)

func conflictOf(plan Plan, node string) string {
	if i := slices.IndexFunc(plan.Conflicts, func(f Finding) bool { return f.Node == node }); i >= 0 {
		return plan.Conflicts[i].Code
	}
	return ""
}

func TestUploadsMustLeaveTheNodeItsReserve(t *testing.T) {
	const (
		reserve = 256 << 20
		size    = 60 << 20
	)
	for name, test := range map[string]struct {
		free uint64
		// old means that neither the host's binary nor the next can perform the steps, so the CLI is uploaded too.
		old  bool
		want string
	}{
		"a byte to spare":     {reserve + size + 1, false, ""},
		"an exact fit":        {reserve + size, false, ""},
		"a byte short":        {reserve + size - 1, false, "disk_full"},
		"an exact fit of two": {reserve + 2*size, true, ""},
		"a byte short of two": {reserve + 2*size - 1, true, "disk_full"},
	} {
		s := newSite()
		s.Request.Upgrade = testBinary("next", "2.0.0")
		s.Request.Upgrade.Size = size
		s.Request.Own.Size = size
		if test.old {
			s.Request.Upgrade.NewestFormat = 0
			s.host(3).NewestFormat = 0
			s.Cluster = nil             // with a leader, the unknown formats are a conflict
			s.host(3).Service = Failing // without one, only a node that is down gets a step
		}
		s.host(3).Disk.Free = test.free
		if got := conflictOf(NewPlan(s.Facts), "n3"); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestFullDiskStopsNoStepWithoutAnUpload(t *testing.T) {
	s := newSite()
	s.edit(lockout)
	s.host(3).Disk.Free = 0
	if plan := NewPlan(s.Facts); len(plan.Conflicts) > 0 || len(plan.Steps) != 3 {
		t.Errorf("got %s", summary(plan))
	}
}

// The cluster uses format 20, and the plan is for n1.
func TestNextBinaryMustSupportTheFormatOfItsPeers(t *testing.T) {
	for name, test := range map[string]struct {
		oldest, newest uint32
		// peers is the newest format of the releases that n2 and n3 run, or 0 for a node that is down.
		peers [2]uint32
		want  string
	}{
		"its only format":               {20, 20, [2]uint32{20, 20}, ""},
		"its newest format":             {19, 20, [2]uint32{20, 20}, ""},
		"its oldest format":             {20, 21, [2]uint32{20, 20}, ""},
		"beyond its newest":             {18, 19, [2]uint32{20, 20}, "format"},
		"unknown formats":               {0, 0, [2]uint32{20, 20}, "format"},
		"below its oldest":              {21, 22, [2]uint32{20, 20}, "floor"},
		"below it, with one older peer": {21, 22, [2]uint32{22, 21}, "floor"},
		"below it, with upgraded peers": {21, 22, [2]uint32{22, 22}, ""},
		"below it, with stopped peers":  {21, 22, [2]uint32{0, 0}, ""},
	} {
		s := newSite()
		s.runsFormat(20)
		for i, id := range []string{"n2", "n3"} {
			peer := s.Cluster.server(id)
			peer.Format = test.peers[i]
			if peer.Format == 0 {
				peer.Started = nil
			}
		}
		s.Request.Upgrade = testBinary("next", "2.0.0")
		s.Request.Upgrade.OldestFormat = test.oldest
		s.Request.Upgrade.NewestFormat = test.newest
		if got := conflictOf(NewPlan(s.Facts), "n1"); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
