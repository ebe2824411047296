package sim

import (
	"github.com/honua-io/honua-gitops/fsm"
	half "github.com/honua-io/honua-gitops/reconciler/node"
	"github.com/honua-io/honua-gitops/reconciler/replicator"
)

// node is one node: its disk, and what its process holds in memory.
type node struct {
	w           *world
	id          string
	incarnation string
	// member and voter are its role in raft's configuration.
	member, voter bool
	// group is its side of a partition of the network; skew is the error of its
	// clock in milliseconds.
	group int
	skew  int64
	// slow means that the log reaches it late.
	slow bool
	// wantsIn means that it asks for admission until it is a member.
	wantsIn bool
	// settingsFile holds the settings of its own file.
	settingsFile *settingsFile
	disk         *disk
	// disturbed means that its disk has returned an error.
	disturbed bool

	// starting means that its process runs and opens its disk; up means that it
	// takes part in the cluster.
	starting, up bool
	// lives counts its processes. What one process scheduled, the next one does
	// not do.
	lives int
	// format is the newest format that its build knows; takenBack means that it
	// had a build with a later one before.
	format    uint32
	takenBack bool
	// strict means that it applies every entry itself and shares no state with
	// other nodes.
	strict bool
	// viewer means that it writes the status files for people.
	viewer  bool
	state   *fsm.State
	applied uint64
	// shown has each environment's Changed index as of the last successful write of its state file.
	shown uint64
	// catchUpTo is the index that it has to reach before it acts on its state.
	catchUpTo uint64
	pulling   bool
	// half is the product's node half, nil until it has opened its disk.
	half     *half.Node
	store    *fsm.Store
	registry map[string]string
	tasks    []*task
	acting   bool
	again    bool
	waiters  []waiter
	tenure   *tenure
	// news counts the changes of what its status says.
	news uint64
	// unreachable holds, by id, since when each other node cannot be reached.
	unreachable map[string]int64
	// replicating and replicateAgain are like acting and again, for data files.
	replicating, replicateAgain bool
	reservations                *replicator.ReservationFetcher
	// fullUntil is the time until which its disk has no room for data files.
	fullUntil int64
	// throttled is its newest slow import.
	throttled throttledImport
	closed    closedPort
}

// waiter is something that waits until the node is ready for it.
type waiter struct {
	ready func() bool
	run   func()
}

// clock returns the time of the node's own clock, in Unix milliseconds.
func (n *node) clock() int64 { return n.w.now + n.skew }

// after schedules something that is not done if the process has ended by then.
func (n *node) after(ms int64, run func()) {
	life := n.lives
	n.w.after(ms, func() {
		if n.up && n.lives == life {
			run()
		}
	})
}

// await runs something once the node is ready for it.
func (n *node) await(ready func() bool, run func()) {
	if ready() {
		run()
		return
	}
	n.waiters = append(n.waiters, waiter{ready: ready, run: run})
}

// wake runs everything that waited and is ready now.
func (n *node) wake() {
	waiting := n.waiters
	n.waiters = nil
	life := n.lives
	for _, w := range waiting {
		if n.lives != life {
			return
		}
		n.await(w.ready, w.run)
	}
}
