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

// Tracker remembers the newest withdrawal that a node has served. It is safe for concurrent use.
type Tracker struct {
	// Served returns the environments that the node serves. The node sets it when it opens.
	Served func(*fsm.State) []Served

	mu    sync.Mutex
	index uint64
}

// Index returns the log index of the newest withdrawal that the node serves together with all earlier ones. It may
// understate that while the node lags. Before format 12 it is 0 on every node, so it then decides nothing.
func (t *Tracker) Index(state *fsm.State) uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if newest := state.Meta().LastWithdrawal; newest > t.index && t.servesAll(state) {
		t.index = newest
	}
	return t.index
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
	if file := state.DataFile(c.SHA256); file == nil || file.RemovedAtMs != 0 {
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
