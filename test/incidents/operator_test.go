package incidents

import (
	"fmt"
	"slices"
)

// operator is what the person on call knows and expects. Its methods panic with a surprise if the cluster disappoints them.
type operator struct {
	rules setup
	// served is what readers get, and had is what they got so far, less what rollbacks have undone.
	served version
	had    []version
	// bad has the versions that were rolled back or failed, and were not served since.
	bad versions
	// refused has those that somebody stopped, and reverted the commits that Git took back. Neither may start automatically.
	refused  versions
	reverted []*commit
	approved versions
	paused   bool
	// rollback is the version that a requested or automatic rollback should serve, or the zero value.
	rollback version
	// rollbackApproved means that somebody approved it, or that it needs no approval.
	rollbackApproved bool
}

// versions is a set. A copy of it is independent.
type versions uint64

func (s *versions) add(v version)      { *s |= 1 << v.number }
func (s *versions) remove(v version)   { *s &^= 1 << v.number }
func (s *versions) has(v version) bool { return *s&(1<<v.number) != 0 }

type surprise string

func expect(holds bool, format string, args ...any) {
	if !holds {
		panic(surprise(fmt.Sprintf(format, args...)))
	}
}

// previousGood returns the zero value if readers never had another good version.
func (o *operator) previousGood() version {
	for _, v := range slices.Backward(o.had) {
		if v != o.served && !o.bad.has(v) {
			return v
		}
	}
	return version{}
}

func (o *operator) stops(v version) {
	if v != o.served {
		o.refused.add(v)
	}
}

func (o *operator) seesDeploymentStart(c *commit) {
	v := c.version
	expect(!o.refused.has(v), "%s was refused, and starts without a decision", v)
	expect(!slices.Contains(o.reverted, c), "%s starts after Git has taken it back", v)
	expect(!o.paused, "%s starts during a pause", v)
	expect(o.approved.has(v) || !o.rules.approvals, "%s starts without an approval", v)
	rewritten := len(o.had) > 0 && !c.finds(func(ancestor *commit) bool { return ancestor.version == o.served })
	expect(o.approved.has(v) || !rewritten || o.rules.trusting, "%s starts after a force push, without an approval", v)
	o.approved.remove(v)
}

func (o *operator) seesReadersGet(v version) {
	if o.rollback != (version{}) {
		o.seesRollback(v)
	}
	o.served = v
	o.had = append(slices.Clip(o.had), v)
	o.bad.remove(v)
	o.refused.remove(v)
	if v.flaw != failing {
		return
	}
	o.bad.add(v)
	if !o.rules.noAutoRollback {
		o.rollback = o.previousGood()
		o.rollbackApproved = true
	}
}

func (o *operator) seesRollback(to version) {
	expect(to == o.rollback, "the rollback from %s serves %s, not %s", o.served, to, o.rollback)
	expect(o.rollbackApproved, "the rollback had no approval")
	o.refused.add(o.served)
	o.rollback = version{}
	for o.had[len(o.had)-1] != to {
		o.bad.add(o.had[len(o.had)-1])
		o.had = o.had[:len(o.had)-1]
	}
}
