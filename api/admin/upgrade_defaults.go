package admin

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/syntax/envname"
)

// defaultFindings says what the defaults of formats 13 and 14 change for an environment that an earlier release deployed. It
// does so until the environment's first deployment in that format.
func (c *core) defaultFindings(state *fsm.State, e *fsm.Environment) (findings []health.Finding) {
	if c.Access.WillClose(c.Versions, state, e) {
		findings = append(findings, health.AccessWillChange.With(e.Name))
	}
	if e.Active == nil || !e.Upgraded {
		return findings
	}
	if c.Access.Private(state, e.Name) && c.leavesAccessOpen(state, e) {
		findings = append(findings, health.NewDefaultAccess.With(e.Name))
	}
	if !envname.IsProduction(e.Name) && !envname.IsPreview(e.Name) {
		findings = append(findings, health.NewDefaultPolicy.With())
	}
	return findings
}
