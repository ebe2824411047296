package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// rollbackRecord is a finished rollback. Formats before 6 have none.
type rollbackRecord struct {
	Environment string
	Outcome     Outcome
}

var rollbackCodec = codec[rollbackRecord]{
	textField(1, func(r *rollbackRecord) *string { return &r.Environment }),
	inlineField(2, outcomeCodec, func(r *rollbackRecord) *Outcome { return &r.Outcome }),
}

func (r *rollbackRecord) key() string { return join(r.Environment, number(r.Outcome.Operation)) }

// RollbackOutcome returns how a rollback ended, or nil if it is unknown, still running, or no longer retained.
func (s *State) RollbackOutcome(env *Environment, operation uint64) *Outcome {
	if r := tablesOf(s).rollbacks.get(join(env.Name, number(operation))); r != nil {
		return &r.Outcome
	}
	if last := env.LastOutcome; last != nil && last.Kind == Rollback && last.Operation == operation {
		return last
	}
	return nil
}

// recordRollback stores an outcome if it is that of a rollback, and drops those beyond the history limit.
func (c *change) recordRollback(environment string, outcome *Outcome) {
	if c.meta.Format < format.RollbackHistory || outcome.Kind != Rollback {
		return
	}
	c.rollbacks.put(&rollbackRecord{Environment: environment, Outcome: *outcome})
	records := slices.Collect(c.rollbacks.all(environment + "\x00"))
	excess := max(0, len(records)-c.meta.Settings.historyLimit())
	for _, r := range records[:excess] {
		c.rollbacks.drop(r.key())
	}
}

// keepRollbacks keeps this cluster's rollbacks through a restore, instead of the backup's. Their ids are indexes of this
// cluster's log, and callers may still be waiting for them.
func (c *change) keepRollbacks(before *State) {
	c.rollbacks = tablesOf(before).rollbacks
	for env := range before.Environments() {
		if op := env.Operation; op != nil {
			c.recordRollback(env.Name, c.outcomeOf(op, false, "interrupted by a restore"))
		}
	}
}
