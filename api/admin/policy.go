package admin

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func policyMessage(state *fsm.State, e *fsm.Environment) *pb.EffectivePolicy {
	m := &pb.EffectivePolicy{
		PolicyJson: string(fsm.PolicyInForce(state, e.Name).Canonical),
		Source:     "settings",
		Commit:     e.Active.PolicySource(),
		Retained:   e.Active != nil && e.Active.PolicyRetained,
	}
	if m.GetCommit() != "" {
		m.Source = "repository"
	}
	return m
}

// weakenedByRestore describes each environment whose policy is weaker after a restore.
func weakenedByRestore(before, after *fsm.State) (lines []string) {
	for e := range after.Environments() {
		if e.Retired || before.Settings().Environment(e.Name) == nil {
			continue
		}
		if how := planning.Weakening(fsm.PolicyInForce(before, e.Name), fsm.PolicyInForce(after, e.Name), after.Now()); how != "" {
			lines = append(lines, e.Name+": the backup's policy "+how)
		}
	}
	return lines
}
