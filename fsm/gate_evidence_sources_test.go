package fsm_test

import (
	"reflect"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// After an upgrade to format 4, the gate's source has served versions of which no manifest is stored yet.
func TestReplayGateHasNoEvidenceBeforeItsSourceHasTrials(t *testing.T) {
	p := newPair(t)
	production, staging := p.push("c1")
	p.serve(staging)
	p.raise(fourthFormat)
	storeManifest := func(environment, id string) {
		p.ok(p.lead(&pb.StoreManifest{
			Environment: environment, Digest: p.deployment(id).Digest, Total: 1, Components: []*pb.ComponentValue{{Name: "roads", Definition: "d1"}},
		}))
	}
	storeManifest("production", production)
	if evidence := p.deployment(production).Evidence; evidence != nil {
		t.Errorf("without staging's manifest, the evidence is %+v", evidence)
	}
	storeManifest("staging", staging)
	if p.deployment(production).Evidence == nil {
		t.Error("with both manifests, there is no evidence")
	}
}

// An overridden deployment keeps its gate when the policy names another source.
func TestFormat13DeploymentIsWeighedOnlyAgainstItsOwnGate(t *testing.T) {
	g := newLayered(t)
	id := g.push(mistake, mistake)
	overridden(g.lab, id)
	before := g.deployment(id).Evidence
	g.ok(g.submit("admin", &pb.SetSettings{Settings: settings(gatedBy("lab"), environment("lab", plainPolicy()), environment("staging", plainPolicy()))}))
	if after := g.deployment(id).Evidence; before == nil || !reflect.DeepEqual(after, before) {
		t.Errorf("the evidence was %+v, and is %+v", before, after)
	}
}
