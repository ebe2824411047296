package attention

import (
	"fmt"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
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

// heldLayers reports each refusal whose layers the newest commit still changes.
func heldLayers(e Environment) (findings []health.Finding) {
	var refusals []*pb.LayerHold
	layers := map[string][]string{}
	for _, h := range e.GetLayerHolds() {
		if h.GetDormant() {
			continue
		}
		if layers[h.GetDeploymentId()] == nil {
			refusals = append(refusals, h)
		}
		layers[h.GetDeploymentId()] = append(layers[h.GetDeploymentId()], h.GetLayer())
	}
	for _, h := range refusals {
		subject := enumerate(layers[h.GetDeploymentId()], "layers") + " are"
		if len(layers[h.GetDeploymentId()]) == 1 {
			subject = h.GetLayer() + " is"
		}
		f := health.LayerOnHold.With(subject, h.GetSince().AsTime().Format(time.RFC3339), Refusal(h))
		f.DeploymentID = h.GetDeploymentId()
		findings = append(findings, f)
	}
	return findings
}

// Refusal says who refused which deployment, and why.
func Refusal(h *pb.LayerHold) string {
	hold := fsm.LayerHold{Reason: h.GetReason(), DeploymentID: h.GetDeploymentId(), Actor: h.GetActor(), Message: h.GetMessage()}
	return hold.Refusal()
}

// HeldWarning says that a waiting deployment needs a new approval, if held names the refusal of another one. Else it returns "".
func HeldWarning(id, held, refused string) string {
	if !strings.Contains(held, " because "+refused+" was ") {
		return ""
	}
	return id + " waits with a change of the same layer, and now needs a new approval; to stop it: honua deployment cancel " + id + " --reason WHY"
}
