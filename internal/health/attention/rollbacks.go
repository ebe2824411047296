package attention

import (
	"fmt"
	"strings"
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

func undoneRollback(e Environment) []health.Finding {
	if !e.RestoredRollback {
		return nil
	}
	f := health.RollbackUndone.With(e.GetActiveDeploymentId(), e.GetName())
	f.DeploymentID = e.GetActiveDeploymentId()
	return []health.Finding{f}
}

func privateUntilResume(e Environment) []health.Finding {
	if !e.GetPrivateUntilResume() {
		return nil
	}
	return []health.Finding{health.PrivateUntilResume.With(e.GetName())}
}

func weakerPolicy(e Environment) []health.Finding {
	if len(e.UnrestoredControls) == 0 {
		return nil
	}
	return []health.Finding{health.PolicyDiffers.With(strings.Join(e.UnrestoredControls, ", "), e.GetName())}
}

// retainedPolicy applies when no deployment is on its way that would end the policy which a rollback has kept (I24).
func retainedPolicy(e Environment) []health.Finding {
	if !e.GetPolicy().GetRetained() || e.GetSyncStatus() != pb.SyncStatus_SYNC_STATUS_SYNCED {
		return nil
	}
	return []health.Finding{health.PolicyRetained.With()}
}
