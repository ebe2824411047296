package check

import (
	"regexp"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/chaos/schedule"
)

// aftermath is how long after its end a fault may still fail a deployment or a rollback.
const aftermath = 5 * time.Second

// failure is why a deployment or a rollback failed, and at which Raft index.
type failure struct {
	code, message string
	index         uint64
}

// excuses reports whether faults explain a failure. They must have hit a majority of the voters (I34).
func (e *Evidence) excuses(f failure) bool {
	return 2*len(e.hitBefore(f.index, causesOf(f.code))) > len(e.Nodes)
}

// excusesRejection reports whether a failure is a rejection, and faults hit every voter that it names. That is the only
// way in which a minority may fail a deployment. It may never fail a rollback.
func (e *Evidence) excusesRejection(f failure) bool {
	if f.code != string(fsm.CodeNoRoom) && f.code != "staging_rejected" {
		return false
	}
	hit := e.hitBefore(f.index, causesOf(f.code))
	named := e.votersNamedIn(f.message)
	spared := func(id string) bool { return !hit[id] }
	return len(named) > 0 && !slices.ContainsFunc(named, spared)
}

// causesOf returns the kinds of faults that may cause a failure with a reason code. A killed child and a throttled node
// never may.
func causesOf(code string) []schedule.Kind {
	switch code {
	case "staging_timeout", "no_majority": // voters were silent, or their clocks jumped past the deadline
		return []schedule.Kind{
			schedule.Kill, schedule.Leader, schedule.Pause, schedule.Restart, schedule.Partition, schedule.Loss, schedule.Delay, schedule.Disk, schedule.Power,
			schedule.Firewall, schedule.Clock, schedule.Window, schedule.Transfer, schedule.Wipe, schedule.Snapshot,
		}
	case "approval_timeout":
		return []schedule.Kind{schedule.Clock}
	case string(fsm.CodeNoRoom), "staging_rejected": // a voter could not store the version
		return []schedule.Kind{schedule.Disk}
	default:
		return nil
	}
}

// votersNamedIn returns the voters that a message mentions.
func (e *Evidence) votersNamedIn(message string) []string {
	words := regexp.MustCompile(`\w+`).FindAllString(message, -1)
	return slices.DeleteFunc(words, func(word string) bool { return e.node(word) == nil })
}

// hitBefore returns the voters that had a fault of one of the kinds when a Raft entry was written, or shortly before.
func (e *Evidence) hitBefore(index uint64, kinds []schedule.Kind) map[string]bool {
	earliest, latest := e.writtenBetween(index)
	hit := map[string]bool{}
	for _, fault := range e.Faults {
		overlaps := fault.From <= latest && fault.To+aftermath >= earliest
		if !fault.Done || !overlaps || !slices.Contains(kinds, fault.Kind) {
			continue
		}
		for _, id := range fault.Hit {
			hit[id] = true
		}
	}
	return hit
}

// writtenBetween bounds the time of a Raft entry by the calls of the clients, because the nodes' clocks may be wrong.
func (e *Evidence) writtenBetween(index uint64) (earliest, latest time.Duration) {
	latest = e.Round.Length
	for _, c := range e.Calls {
		switch {
		case c.Outcome != history.OK || c.AppliedIndex == 0:
		case c.AppliedIndex >= index:
			latest = min(latest, c.Returned)
		case c.Read():
			earliest = max(earliest, c.Called)
		}
	}
	return earliest, latest
}
