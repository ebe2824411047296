package attention

import (
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// FailedRollback is a rollback whose target was not activated.
type FailedRollback struct {
	// DeploymentID is the deployment that it should have replaced.
	DeploymentID string
	// TargetID is empty if it is no longer known.
	TargetID string
	At       time.Time
	Cause    string
}

// RollbackTarget identifies the previous version of an environment.
type RollbackTarget struct {
	DeploymentID string
	Digest       string
}

func failedRollback(e Environment) []health.Finding {
	r := e.FailedRollback
	if r == nil {
		return nil
	}
	retry := "honua deployment rollback -e " + e.GetName()
	if r.TargetID != "" {
		retry += " --to " + r.TargetID
	}
	return []health.Finding{{
		Code: health.RollbackFailed.Code, DeploymentID: r.DeploymentID,
		Message: fmt.Sprintf("the rollback failed at %s, and %s is still served: %s",
			health.UTC(r.At), r.DeploymentID, r.Cause),
		Remedy: "revert the commit in Git, or correct the cause and try again: " + retry + " --reason WHY",
	}}
}

func reexposedData(e Environment) []health.Finding {
	if e.GetReexposed() == "" {
		return nil
	}
	return []health.Finding{health.DataReexposed.With(e.GetReexposed())}
}

// waitingRevert points out that a rollback is quicker than a `git revert` that waits for approval.
func waitingRevert(e Environment) []health.Finding {
	target := e.RollbackTarget
	if target == nil {
		return nil
	}
	for _, d := range e.GetWaiting() {
		if d.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL && d.GetDigest() == target.Digest {
			f := health.RollbackAvailable.With(short(d.GetCommit()), e.GetName(), target.DeploymentID)
			f.DeploymentID = d.GetId()
			return []health.Finding{f}
		}
	}
	return nil
}
