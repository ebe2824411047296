package attention

import (
	"fmt"
	"time"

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

func failedRollback(e Environment) []Finding {
	r := e.FailedRollback
	if r == nil {
		return nil
	}
	retry := "honua deployment rollback -e " + e.GetName()
	if r.TargetID != "" {
		retry += " --to " + r.TargetID
	}
	return []Finding{{
		Code: CodeRollbackFailed, DeploymentID: r.DeploymentID,
		Message: fmt.Sprintf("the rollback failed at %s, and %s is still served: %s", utc(r.At), r.DeploymentID, r.Cause),
		Remedy:  "revert the commit in Git, or correct the cause and try again: " + retry + " --reason WHY",
	}}
}

func reexposedData(e Environment) []Finding {
	if e.GetReexposed() == "" {
		return nil
	}
	return []Finding{{
		Code:    CodeDataReexposed,
		Message: "an automatic rollback made withdrawn data visible again: " + e.GetReexposed(),
		Remedy:  "commit the withdrawal without the change that failed, or correct the cause and retry the deployment",
	}}
}

// waitingRevert points out that a rollback is quicker than a `git revert` that waits for approval.
func waitingRevert(e Environment) []Finding {
	target := e.RollbackTarget
	if target == nil {
		return nil
	}
	for _, d := range e.GetWaiting() {
		if d.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL && d.GetDigest() == target.Digest {
			return []Finding{{
				Code: CodeRollbackAvailable, DeploymentID: d.GetId(), Informational: true,
				Message: fmt.Sprintf("commit %s restores the previous version, and is waiting for approval", short(d.GetCommit())),
				Remedy:  fmt.Sprintf("a rollback needs none: honua deployment rollback -e %s --to %s --reason WHY", e.GetName(), target.DeploymentID),
			}}
		}
	}
	return nil
}
