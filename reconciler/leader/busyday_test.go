package leader

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	busyMinute = int64(60_000)
	busyWait   = 30 * busyMinute
)

// busyDay is a cluster in which production waits until staging has been healthy with the same commit for half an hour. It
// notes what staging did itself, without looking at the gate.
type busyDay struct {
	*rig
	head    string
	commits int
	// layers has the number of layers of each version, by its digest.
	layers map[string]int
	// served is when staging began to serve a commit, and healthy since when it has been healthy.
	served  map[string]int64
	healthy int64
	broken  bool
	// reported is the newest activation of staging about which the nodes have reported.
	reported uint64
	// deployed are the commits that production served, in order.
	deployed []string
}

func newBusyDay(t *testing.T) *busyDay {
	t.Helper()
	b := &busyDay{rig: newRig(t), layers: map[string]int{}, served: map[string]int64{}, healthy: start}
	gate := &pb.PolicyValue{AutoRollback: true, After: &pb.GateValue{Environment: "staging", HealthyForMs: busyWait}}
	b.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: &pb.SettingsValue{
		PollIntervalMs: 30_000, Environments: []*pb.EnvironmentValue{
			{Name: "prod", Branch: "main", Policy: gate}, {Name: "staging", Branch: "main", Policy: &pb.PolicyValue{AutoRollback: true}},
		},
	}}}})
	return b
}

// look reconciles, and executes the decisions, until nothing is left to do at this time.
func (b *busyDay) look() {
	b.t.Helper()
	for range 100 {
		for _, name := range []string{"prod", "staging"} {
			b.read(name)
		}
		d := b.decide()
		if len(d.Proposals)+len(d.Uploads)+len(d.Questions)+len(d.Reviews) == 0 {
			return
		}
		for _, name := range d.Uploads {
			b.upload(b.in.Candidates[name])
		}
		for _, q := range d.Questions {
			b.in.Answers[q] = Answer{Incarnation: q.Node + "1", Accepted: !b.broken || !q.Verify || q.Environment != "staging"}
		}
		for _, p := range d.Proposals {
			if refusal := b.try(p.Payload).Refusal; refusal != nil && refusal.Reason != fsm.CodeStaleSequence { // else it is decided again
				b.t.Fatalf("a decision was refused: %v", refusal)
			}
			if p.Payload.GetObservePoll() != nil {
				delete(b.in.Polls, "main")
			}
			b.note()
		}
		if len(d.Proposals) == 0 { // otherwise the reviews may be obsolete
			for _, review := range d.Reviews {
				b.apply(b.review(review))
			}
		}
	}
	b.t.Fatal("the leader does not come to an end")
}

// review stands in for the watcher. Each commit descends from the one before, and adds a layer.
func (b *busyDay) review(r Review) *pb.Payload {
	state := b.store.State()
	env := state.Environment(r.environment)
	d := state.Deployment(r.object)
	switch r.kind {
	case reviewAncestry:
		m := &pb.ObserveAncestry{DeploymentId: d.ID, Head: env.KnownHead(), OnBranch: true}
		return &pb.Payload{Command: &pb.Payload_ObserveAncestry{ObserveAncestry: m}}
	case reviewPlan:
		m := &pb.ReplanDeployment{
			DeploymentId: d.ID, ExpectedPlanId: d.StoredPlanID(), Activation: env.Base().Activation, Risk: pb.RiskValue_RISK_VALUE_LOW,
			Lineage: &pb.LineageValue{PreviousCommit: env.DeployedCommit()}, HoldsRevision: env.HoldsRevision,
		}
		return &pb.Payload{Command: &pb.Payload_ReplanDeployment{ReplanDeployment: m}}
	default:
		m := &pb.StoreManifest{Environment: r.environment, Digest: r.object, Total: uint32(b.layers[r.object])}
		for i := range m.GetTotal() {
			m.Components = append(m.Components, &pb.ComponentValue{Name: fmt.Sprintf("layer%03d", i), Definition: "same"})
		}
		return &pb.Payload{Command: &pb.Payload_StoreManifest{StoreManifest: m}}
	}
}

// push makes the commit with this number the head.
func (b *busyDay) push(number int) {
	b.head = fmt.Sprintf("c%03d", number)
	b.commits = number
	b.in.heads = map[string]string{"main": b.head}
	b.in.Polls["main"] = Poll{Branch: "main", Head: b.head}
}

// read compares the head with what an environment serves now.
func (b *busyDay) read(name string) {
	b.t.Helper()
	metadata := emptyCatalog + strings.Repeat(" ", b.commits)
	encoded, err := versioncodec.Encode([]versioncodec.File{{Path: parser.MetadataPath(name), Content: []byte(metadata)}})
	if err != nil {
		b.t.Fatal(err)
	}
	b.layers[versioncodec.Digest(encoded)] = b.commits
	b.in.Candidates[name] = &Candidate{
		Environment: name, Branch: "main", Commit: b.head, BasedOn: activeDigest(b.store.State().Environment(name)),
		Digest: versioncodec.Digest(encoded), Encoded: encoded,
		plan: plans.Plan{Risk: model.RiskLow, FromCommit: b.store.State().Environment(name).DeployedCommit()},
	}
}

// note checks each new version of production against what staging did itself.
func (b *busyDay) note() {
	b.t.Helper()
	staging := b.store.State().Environment("staging")
	prod := b.store.State().Environment("prod")
	if a := staging.Active; a != nil && b.served[a.Commit] == 0 {
		b.served[a.Commit] = b.in.Now
	}
	if prod.Active == nil || (len(b.deployed) > 0 && b.deployed[len(b.deployed)-1] == prod.Active.Commit) {
		return
	}
	commit := prod.Active.Commit
	b.deployed = append(b.deployed, commit)
	since := max(b.served[commit], b.healthy)
	if b.served[commit] == 0 || b.broken || b.in.Now-since < busyWait {
		b.t.Fatalf("production serves %s at minute %d; staging served it since %d ms, is broken: %t", commit, (b.in.Now-start)/busyMinute, b.in.Now-since, b.broken)
	}
}

// stagingIs breaks the data of staging, or mends it.
func (b *busyDay) stagingIs(good bool) {
	b.t.Helper()
	b.broken = !good
	b.reported = 0
	if good {
		b.healthy = b.in.Now
	}
}

// report lets the nodes say whether they can read the data of staging.
func (b *busyDay) report() {
	b.t.Helper()
	staging := b.store.State().Environment("staging")
	if staging.Active == nil || staging.Operation != nil || staging.Active.Index == b.reported {
		return
	}
	a := staging.Active
	b.reported = a.Index
	for _, id := range b.in.Voters {
		b.apply(observe(&pb.ObserveNode{NodeId: id, Incarnation: id + "1", Available: true, Format: fsm.FormatVersion, Serves: []*pb.ServedValue{{
			Environment: "staging", Epoch: a.Epoch, ActivationIndex: a.Index, Digest: a.Digest, Healthy: !b.broken, Message: "the table is gone",
		}}}))
	}
}

// While a short outage of staging keeps a gate closed after its time, the leader waits for an event instead of spinning.
func TestLeaderDoesNotSpinAtAGateDuringAShortOutage(t *testing.T) {
	b := newBusyDay(t)
	b.push(1)
	b.look()
	for b.in.Now = start + 9000; b.in.Now < start+busyWait-1000; b.in.Now += gateHeartbeat {
		b.look()
	}
	b.look()
	b.stagingIs(false)
	b.report()
	if d := b.decide(); d.Wake != b.in.Now+1000 {
		t.Errorf("the leader wakes %d ms from now", d.Wake-b.in.Now)
	}
	b.in.Now += 2000
	if d := b.decide(); len(d.Proposals) > 0 || (d.Wake != 0 && d.Wake <= b.in.Now) {
		t.Errorf("%v, wakes %d ms from now", d.Proposals, d.Wake-b.in.Now)
	}
}

// On a busy day with 100 commits in an hour, during which staging breaks twice, production is deployed all the same, and
// never gets what staging has not served itself for the time that the policy requires. It ends with the newest commit.
func TestBusyDay(t *testing.T) {
	b := newBusyDay(t)
	for second := int64(0); second < 8*3600; second += 12 {
		b.in.Now = start + second*1000
		if second%36 == 0 && b.commits < 100 {
			b.push(b.commits + 1)
		}
		switch second / 12 {
		case 20 * 5, 50 * 5: // the minutes 20 and 50
			b.stagingIs(false)
		case 25 * 5, 53 * 5:
			b.stagingIs(true)
		}
		b.report()
		b.look()
	}
	if n := len(b.deployed); n < 2 || b.deployed[n-1] != "c100" {
		t.Errorf("production served %v", b.deployed)
	}
}
