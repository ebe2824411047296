package admin

import (
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// planMessage returns the plan that is stored with a deployment. A deployment
// that failed its checks has no plan, and the message then only names the
// commits.
func planMessage(d *fsm.Deployment, plan plans.Plan) *pb.Plan {
	m := planning.Message(plan)
	m.Environment = d.Environment
	m.FromCommit = d.PreviousCommit
	m.ToCommit = d.Commit
	m.Risk = riskMessage(d.Risk)
	m.EstimatedDurationSeconds = uint64((max(d.EstimatedMs, 0) + 999) / 1000)
	return m
}

// storedPlan returns the plan of a deployment; an empty one if its checks failed.
func storedPlan(d *fsm.Deployment) (plan plans.Plan, err error) {
	if len(d.Plan) == 0 {
		return plan, nil
	}
	plan, err = plans.Decode(d.Plan)
	if err != nil {
		return plan, fmt.Errorf("deployment %s: %w", d.ID, err)
	}
	return plan, nil
}

// commitMessages lists the commits that a deployment brings. Plans of earlier versions do not name them: then they are
// those of the deployments that it superseded.
func commitMessages(state *fsm.State, d *fsm.Deployment, plan plans.Plan) []*pb.PlannedCommit {
	var list []*pb.PlannedCommit
	for _, c := range plan.Commits {
		list = append(list, &pb.PlannedCommit{Commit: c.Commit, Author: c.Author, Message: c.Message})
	}
	if len(list) > 0 || d.PreviousCommit == "" {
		return list
	}
	first := func(d *fsm.Deployment) *pb.PlannedCommit {
		subject, _, _ := strings.Cut(d.Message, "\n")
		return &pb.PlannedCommit{Commit: d.Commit, Author: d.Author, Message: subject}
	}
	list = append(list, first(d))
	replaced := d.ID
	for older := range state.DeploymentsBefore(d.Environment, d.Ordinal) {
		if older.SupersededBy != replaced || older.PreviousCommit != d.PreviousCommit || len(list) == maxCommits {
			break
		}
		list = append(list, first(older))
		replaced = older.ID
	}
	return list
}

// maxCommits limits the commits of a deployment that are listed.
const maxCommits = 50
