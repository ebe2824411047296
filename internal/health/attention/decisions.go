package attention

import (
	"fmt"

	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// decisions has the reason codes with which a person stops a deployment. The API calls such a deployment Failed.
var decisions = map[string]health.Condition{
	"rejected":  health.DeploymentRejected,
	"cancelled": health.DeploymentCancelled,
}

func isDecision(reasonCode string) bool {
	_, found := decisions[reasonCode]
	return found
}

// Stopped reports whether a person has rejected or cancelled a deployment. Its error message then reads like
// "rejected by ada: wrong table".
func Stopped(d *pb.Deployment) bool {
	return d.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_FAILED && isDecision(d.GetReasonCode())
}

// stoppedCommit reports that the newest commit was rejected or cancelled. The finding clears when a commit changes the files.
func stoppedCommit(e Environment) []health.Finding {
	hold := e.holdOfLatest()
	condition, found := decisions[hold.GetReason()]
	if !found {
		return nil
	}
	outcome := "was " + hold.GetReason()
	id := ""
	if d := e.GetCurrentDeployment(); Stopped(d) && d.GetCommit() == hold.GetCommit() {
		outcome = "was " + d.GetErrorMessage()
		id = d.GetId()
	}
	if hold.GetCommit() != e.GetLatestCommit() {
		outcome = fmt.Sprintf("has the same files as %s, which %s", short(hold.GetCommit()), outcome)
	}
	f := condition.With(short(e.GetLatestCommit()), outcome, e.GetName())
	f.DeploymentID = id
	return []health.Finding{f}
}
