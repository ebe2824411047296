// Package withdrawal tracks which withdrawals are in effect for one node's readers (I23). A withdrawal is a rollback of a
// deployment or of a capture, an erasure, a removal of data, or a restore.
package withdrawal

import (
	"sync"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/nodecondition"
)

// Served is what a node serves of one environment.
type Served struct {
	Environment       string
	Epoch, Activation uint64
	// Withholds means that the node lags, and responds with 503 for the layers that the active version narrows.
	Withholds bool
	Captures  []Capture
}

// Capture is the capture from which a node serves a table.
type Capture struct{ Table, ID, SHA256 string }

// Rank says which withdrawals a node serves. It may understate that while the node lags.
type Rank struct {
	// Withdrawal is the log index of the newest withdrawal that the node serves together with all earlier ones.
	Withdrawal uint64 `json:"withdrawalIndex"`
	// Erasure is that of the newest erasure or removal of data. It does not advance while the node serves a deleted capture.
	Erasure uint64 `json:"erasureIndex"`
}

// Tracker remembers the Rank of a node. It is safe for concurrent use.
type Tracker struct {
	// Served returns the environments that the node serves.
	Served func(*fsm.State) []Served

	mu   sync.Mutex
	rank Rank
}

// Resume continues from the rank that the node had before a restart. Raft applies no log without a leader, so the state
// may be much older than what the node serves.
func (t *Tracker) Resume(rank Rank) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rank = rank
}

// Limit forgets the withdrawals that a current state lacks. Otherwise a node that has seen a lost decision would outrank
// all others for good.
func (t *Tracker) Limit(current *fsm.State) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rank.Withdrawal > current.Meta().LastWithdrawal || t.rank.Erasure > current.DataRemovedAt() {
		t.rank = Rank{}
	}
}

// Rank advances the rank to the withdrawals of a state that the node serves, and returns it.
func (t *Tracker) Rank(state *fsm.State) Rank {
	t.mu.Lock()
	defer t.mu.Unlock()
	if newest := state.Meta().LastWithdrawal; newest > t.rank.Withdrawal && t.servesAll(state) {
		t.rank.Withdrawal = newest
	}
	if newest := state.DataRemovedAt(); newest > t.rank.Erasure && !t.servesDeletedCapture(state) {
		t.rank.Erasure = newest
	}
	return t.rank
}

func (t *Tracker) servesDeletedCapture(state *fsm.State) bool {
	for _, served := range t.Served(state) {
		for _, c := range served.Captures {
			if c.SHA256 != "" && c.isDeleted(state) {
				return true
			}
		}
	}
	return false
}

func (t *Tracker) servesAll(state *fsm.State) bool {
	for _, served := range t.Served(state) {
		if served.missesActivation(state) {
			return false
		}
		for _, c := range served.Captures {
			if c.isWithdrawn(state, served.Environment) {
				return false
			}
		}
	}
	return true
}

// missesActivation reports whether readers get layers that a rollback or a restore has replaced.
func (s Served) missesActivation(state *fsm.State) bool {
	env := state.Environment(s.Environment)
	if env == nil || s.Withholds || !nodecondition.Behind(s.Epoch, s.Activation, env.Active) {
		return false
	}
	if s.Epoch != env.Active.Epoch {
		return true
	}
	for index := env.Active.Index; index > s.Activation; index-- {
		if missed := state.Activation(env.Name, index); missed == nil || missed.Kind != fsm.Deploy {
			return true
		}
	}
	return false
}

// isWithdrawn reports whether a capture was deleted or rolled back. One that was only succeeded by newer rows is not.
func (c Capture) isWithdrawn(state *fsm.State, environment string) bool {
	table := state.CapturedTable(environment, c.Table)
	if c.ID == "" || table == nil || table.Published() == c.ID {
		return false
	}
	if c.isDeleted(state) {
		return true
	}
	for later := range state.Captures(environment, c.Table) {
		if later.ID == c.ID {
			return false
		}
		if later.RollbackTo != "" && later.PublishedAt != 0 {
			return true
		}
	}
	return true // its record is gone
}

func (c Capture) isDeleted(state *fsm.State) bool {
	file := state.DataFile(c.SHA256)
	return file == nil || file.RemovedAtMs != 0
}
