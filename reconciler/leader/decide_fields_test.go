package leader

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/filled"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

// The command that records a commit has everything that the candidate says about it.
func TestCommandHasAllOfACandidate(t *testing.T) {
	next := &pb.PolicyValue{}
	filled.Message(next)
	c := &Candidate{
		Environment: "prod", Branch: "main", Commit: "c2", Digest: "d2", plan: plans.Plan{Risk: model.RiskHigh, FromCommit: "c1", EstimatedDurationSeconds: 2},
		planJSON: []byte("{}"), services: 4, next: next, Problems: []string{"one"}, ReasonCode: "why",
		fetched: &gitsync.Result{
			Commit: gitsync.CommitInfo{SHA: "c2", Author: "Ann", AuthorEmail: "ann@example.org", Message: "subject\n\nbody", Time: time.UnixMilli(5000)},
			Contributions: []gitsync.Contribution{
				{Name: "Ann", Email: "ann@example.org", Role: gitsync.Author},
				{Name: "Di", Email: "di@example.org", Role: gitsync.CoAuthor},
			},
			ContributionsUnknown: true, ChangedFiles: 7, RelevantFiles: 3,
			Relation: gitsync.Rewritten, RewrittenAway: []gitsync.CommitInfo{{SHA: "lost", Message: "its subject\nits body"}},
			Signature: gitsync.Signature{Status: gitsync.SignatureGood, Commit: "c2", Signer: "Ann", Key: "key", Detail: "detail"},
		},
	}
	want := &pb.CreateDeployment{
		Environment: "prod", ExpectedSequence: 9, IdStem: "prod-20231114-221320", Commit: "c2", Digest: "d2", Branch: "main", PreviousCommit: "c1",
		Author: "Ann", AuthorEmail: "ann@example.org", Message: "subject\n\nbody", CommittedAtMs: 5000, ChangedFiles: 7, RelevantFiles: 3,
		Contributors: []*pb.ContributorValue{{Name: "Ann", Email: "ann@example.org", Role: "author"}, {Name: "Di", Email: "di@example.org", Role: "co-author"}},
		Risk:         pb.RiskValue_RISK_VALUE_HIGH, Plan: []byte("{}"), Rewritten: true, RewrittenAway: []string{"lost its subject"},
		Problems: []string{"one"}, ReasonCode: "why", NextPolicy: next, InitiatedBy: "GitWatcher", EstimatedMs: 2000, Services: 4,
		Signature:           &pb.SignatureValue{Status: "good", Commit: "c2", Signer: "Ann", Key: "key", Detail: "detail"},
		ContributorsUnknown: true,
	}
	if got := c.command(9, start); !proto.Equal(got, want) {
		t.Errorf("%v\nis not\n%v", got, want)
	}
}

// Each change in a node's status is recorded, and a status that is recorded is not proposed again.
func TestEveryChangeOfANodesStatusIsRecorded(t *testing.T) {
	r := newRig(t)
	said := &pb.GetNodeStatusResponse{}
	filled.Message(said)
	said.NodeId = "b"
	said.Incarnation = "b1"
	r.apply(observe(report(said)))
	node := r.store.State().Node("b")
	if !reported(node, said) {
		t.Fatalf("%+v is on record, and proposed again: %v", node, said)
	}
	// alter changes the value of a field. Numbers grow, like the index of a later activation.
	alter := func(m protoreflect.Message, field protoreflect.FieldDescriptor) {
		before := m.Get(field)
		switch field.Kind() {
		case protoreflect.BoolKind:
			m.Set(field, protoreflect.ValueOfBool(!before.Bool()))
		case protoreflect.StringKind:
			m.Set(field, protoreflect.ValueOfString(before.String()+"x"))
		case protoreflect.Uint32Kind:
			m.Set(field, protoreflect.ValueOfUint32(uint32(before.Uint())+1))
		case protoreflect.Uint64Kind:
			m.Set(field, protoreflect.ValueOfUint64(before.Uint()+1))
		default:
			t.Fatalf("%s is of an unexpected kind", field.Name())
		}
	}
	kept := (&pb.ObserveNode{}).ProtoReflect().Descriptor().Fields()
	for i := range kept.Len() {
		name := kept.Get(i).Name()
		field := said.ProtoReflect().Descriptor().Fields().ByName(name)
		if name == "node_id" || name == "incarnation" || name == "available" {
			continue
		}
		if field.IsList() {
			served := kept.Get(i).Message().Fields()
			for k := range served.Len() {
				if served.Get(k).Name() == "faults" { // see TestFaultsAreRecordedOnce
					continue
				}
				news := proto.CloneOf(said)
				alter(news.ProtoReflect().Get(field).List().Get(1).Message(), field.Message().Fields().ByName(served.Get(k).Name()))
				if reported(node, news) {
					t.Errorf("another %s of what it serves is no news", served.Get(k).Name())
				}
			}
			continue
		}
		news := proto.CloneOf(said)
		alter(news.ProtoReflect(), field)
		if reported(node, news) {
			t.Errorf("another %s is no news", name)
		}
	}
}

// Two of four voters are no majority: nothing begins, nothing is activated, and no settings are adopted.
func TestDecideWithHalfOfTheVoters(t *testing.T) {
	r := newRig(t)
	r.apply(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "d", Incarnation: "d1", Voter: true}}})
	r.in.Voters = append(r.in.Voters, "d")
	r.in.Members = append(r.in.Members, "d")
	away := func(id string, is bool) {
		r.apply(observe(&pb.ObserveNode{NodeId: id, Incarnation: id + "1", Available: !is}))
		r.in.Peers[id] = Peer{}
		if is {
			r.in.Peers[id] = Peer{SilentMs: 5000}
		}
	}
	r.create("c1", "one")
	away("a", true)
	away("b", true)
	r.decides("wake 2000")
	away("b", false)
	r.decides("propose env/prod begin b c d", "wake 2000")
	r.carryOut()
	away("b", true)
	r.answer(false, true, "c", "d")
	r.decides("propose env/prod staged c=true d=true", "wake 2000")
	r.carryOut()
	r.decides("wake 2000")
	away("b", false)
	r.answer(false, true, "b")
	r.decides("propose env/prod staged b=true", "wake 2000")
	r.carryOut()
	r.decides("propose env/prod activate", "wake 2000")
}

func TestSettingsOfHalfOfTheVoters(t *testing.T) {
	r := newRig(t)
	r.apply(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "d", Incarnation: "d1", Voter: true}}})
	r.in.Voters = append(r.in.Voters, "d")
	r.in.Members = append(r.in.Members, "d")
	next := mustMarshal(t, &pb.SettingsValue{Environments: []*pb.EnvironmentValue{{Name: "prod", Branch: "main"}}})
	for i, node := range []string{"a", "b", "c"} {
		s := &pb.GetNodeStatusResponse{NodeId: node, Incarnation: node + "1", SettingsDigest: "file-2", Settings: next}
		r.in.Peers[node] = Peer{Status: s}
		r.apply(observe(report(s)))
		if i < 2 {
			r.decides("wake 2000")
		}
	}
	r.decides("propose settings SetSettings", "wake 2000")
}

// The record of a broken configuration names problems up to a limit, and counts the rest.
func TestProblemsOfARecordAreLimited(t *testing.T) {
	if got := limitProblems(make([]string, maxProblems)); len(got) != maxProblems || got[maxProblems-1] != "" {
		t.Errorf("%d problems became %d", maxProblems, len(got))
	}
	if got := limitProblems(make([]string, maxProblems+1)); len(got) != maxProblems+1 || got[maxProblems] != "and 1 more" {
		t.Errorf("one more became %q", got[maxProblems:])
	}
}

func TestCommandNamesTheCommitOfEachContributor(t *testing.T) {
	var m pb.CreateDeployment
	contributors(&m, &gitsync.Result{
		Contributions:        []gitsync.Contribution{{Name: "Ann", Email: "ann@example.org", Role: gitsync.Author, Commit: "c1"}},
		ContributionsUnknown: true,
	})
	prototest.Equal(t, &m, `contributors { name: "Ann" email: "ann@example.org" role: "author" commit: "c1" } contributors_unknown: true`)
}
