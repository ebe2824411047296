package admin

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/health"
)

// defaultFindings says what the defaults of format.SafeDefaults change for an environment. It does so from the start of the
// upgrade until the environment's first deployment after it.
func (c *core) defaultFindings(state *fsm.State, e *fsm.Environment) (findings []health.Finding) {
	if e.Active == nil || (state.FormatEnabled(format.SafeDefaults) && !e.Upgraded) {
		return nil
	}
	if c.Access.PrivateAfterUpgrade(state, e.Name) && c.leavesAccessOpen(state, e) {
		findings = append(findings, health.NewDefaultAccess.With(e.Name))
	}
	if policy.EarlierDefaults(e.Name) != e.Name {
		findings = append(findings, health.NewDefaultPolicy.With())
	}
	return findings
}
