package admin

import (
	"cmp"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// planned returns the deployment whose plan is requested. For an environment,
// it is the one that waits or is under way, or else that of the newest commit.
// It returns nil if the newest commit is deployed, because then there is
// nothing to change.
func planned(state *fsm.State, id, environment string) (*fsm.Deployment, error) {
	if id != "" {
		d, err := findDeployment(state, id)
		if err == nil && environment != "" && d.Environment != environment {
			return nil, &problem{failure: NotFound, reason: fsm.CodeOtherEnvironment, message: "deployment " + id + " is of environment " + d.Environment}
		}
		return d, err
	}
	e, err := findEnvironment(state, environment)
	if err != nil {
		return nil, err
	}
	if d := waitingOrRunning(state, e); d != nil {
		return d, nil
	}
	d := headDeployment(state, e)
	headIsActive := d != nil && e.Active != nil && d.ID == e.Active.DeploymentID
	if a := e.Active; a != nil && (e.LatestCommit == a.Commit || e.LatestCommit == e.SyncedCommit || headIsActive) {
		return nil, nil
	}
	if d != nil {
		return d, nil
	}
	return nil, &problem{failure: NotFound, reason: codeNoDeployment, message: "environment " + environment + " has no deployment yet"}
}

// waitingOrRunning returns the newest deployment that waits, or else the one under way. It ignores rollbacks, whose
// versions got their plan when they were deployed.
func waitingOrRunning(state *fsm.State, e *fsm.Environment) *fsm.Deployment {
	if n := len(e.Waiting); n > 0 {
		if d := state.Deployment(e.Waiting[n-1]); d != nil {
			return d
		}
	}
	if op := e.Operation; op != nil && op.TargetID == op.DeploymentID {
		return state.Deployment(op.DeploymentID)
	}
	return nil
}

// headDeployment returns the record for the newest commit. This is its own record, or that of a held version which it
// has, or else the newest record.
func headDeployment(state *fsm.State, e *fsm.Environment) *fsm.Deployment {
	if d := state.DeploymentByDigest(e.Name, e.LatestCommit, e.LatestDigest); d != nil {
		return d
	}
	if hold := state.Hold(e.Name, e.LatestDigest); hold != nil {
		if d := state.Deployment(hold.DeploymentID); d != nil {
			return d
		}
	}
	for d := range state.Deployments(e.Name) {
		return d
	}
	return nil
}

// nothingPlanned returns the empty plan of a commit that is deployed already.
func nothingPlanned(e *fsm.Environment) *pb.Plan {
	return &pb.Plan{
		Environment: e.Name, FromCommit: e.Active.Commit, ToCommit: cmp.Or(e.LatestCommit, e.Active.Commit),
		Risk: pb.RiskLevel_RISK_LEVEL_LOW,
	}
}
