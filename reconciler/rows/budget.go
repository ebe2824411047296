package rows

import (
	"cmp"
	"slices"
	"time"
)

// budgetDivisor gives all layers together 2 % of one connection's time.
const budgetDivisor = 50

// purpose says why a layer is read.
type purpose int

const (
	onSchedule purpose = iota
	onRequest
	// toConfirm is a scheduled read after one that had a new finding.
	toConfirm
	// forBaseline runs no checks.
	forBaseline
)

// account has the query time that one layer has used and the budget has not yet covered.
type account struct {
	debt    time.Duration
	running bool
	// last is the purpose of the latest read, and cost its duration.
	last purpose
	cost time.Duration
}

// admit reports whether the layer may be read now. If so, the caller must call charge afterwards.
func (a *account) admit(why purpose) bool {
	overdraws := why != onRequest && a.last == onRequest // else frequent requests would starve the schedule
	confirms := why == toConfirm && a.last != toConfirm  // else an alert would wait for the budget twice
	tooSlow := why == onRequest && a.cost > inspectTimeout
	if a.running || tooSlow || (a.debt > 0 && !overdraws && !confirms) {
		return false
	}
	a.running = true
	a.last = why
	return true
}

func (a *account) charge(cost time.Duration) {
	a.running = false
	a.cost = cost
	a.debt += cost
}

// repay shares the budget for the elapsed time equally among the layers that have a debt. So an expensive layer is read
// less often, and the others keep their interval. Unused budget is not saved up.
func (w *Watcher) repay(elapsed time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var debtors []*watched
	for _, env := range w.environments {
		for _, l := range env.layers {
			if l.debt > 0 {
				debtors = append(debtors, l)
			}
		}
	}
	slices.SortFunc(debtors, func(a, b *watched) int { return cmp.Compare(a.debt, b.debt) })
	budget := elapsed / budgetDivisor
	for i, l := range debtors {
		share := min(l.debt, budget/time.Duration(len(debtors)-i))
		l.debt -= share
		budget -= share
	}
}
