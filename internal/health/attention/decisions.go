package attention

import (
	"fmt"
	"slices"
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
	if subject, layerHold := e.layersHeldFor(hold.GetDeploymentId()); layerHold != nil {
		outcome += "; " + subject + " on hold"
	}
	f := condition.With(short(e.GetLatestCommit()), outcome, e.GetName())
	f.DeploymentID = id
	return []health.Finding{f}
}

// heldLayers reports each refusal whose layers the newest commit still changes. If that commit is set aside for the same refusal,
// its entry names the layers instead.
func heldLayers(e Environment) (findings []health.Finding) {
	reported := map[string]bool{}
	if hold := e.holdOfLatest(); hold != nil {
		reported[hold.GetDeploymentId()] = true
	}
	for _, h := range e.GetLayerHolds() {
		if h.GetDormant() || reported[h.GetDeploymentId()] {
			continue
		}
		reported[h.GetDeploymentId()] = true
		subject, _ := e.layersHeldFor(h.GetDeploymentId())
		f := health.LayerOnHold.With(subject, h.GetSince().AsTime().Format(time.RFC3339), Refusal(h))
		f.DeploymentID = h.GetDeploymentId()
		findings = append(findings, f)
	}
	return findings
}

// layersHeldFor names the layers that are on hold because a deployment was refused, as in "cities is", and returns one of these
// holds. It leaves out dormant holds, and returns nil if there are no others.
func (e Environment) layersHeldFor(deploymentID string) (subject string, hold *pb.LayerHold) {
	var layers []string
	for _, h := range e.GetLayerHolds() {
		if !h.GetDormant() && h.GetDeploymentId() == deploymentID {
			layers = append(layers, h.GetLayer())
			hold = h
		}
	}
	layers = slices.Compact(layers)
	if len(layers) == 1 {
		return layers[0] + " is", hold
	}
	return enumerate(layers, "layers") + " are", hold
}

// Refusal says who refused which deployment, and why.
func Refusal(h *pb.LayerHold) string {
	hold := fsm.LayerHold{Reason: h.GetReason(), DeploymentID: h.GetDeploymentId(), Actor: h.GetActor(), Message: h.GetMessage()}
	return hold.Refusal()
}

// NamesRefusalOf reports whether the reason why holds stop a deployment names the refusal of another one.
func NamesRefusalOf(held, refused string) bool {
	return strings.Contains(held, " because "+refused+" was ")
}

// HeldWarning says that a waiting deployment needs a new approval, because another one was refused.
func HeldWarning(id string) string {
	return id + " waits with a change of the same layer, and now needs a new approval; to stop it: honua deployment cancel " + id + " --reason WHY"
}
