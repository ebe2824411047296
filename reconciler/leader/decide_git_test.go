package leader

import (
	"bytes"
	"crypto/sha256"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func TestPollRecordsOnlyWhatIsNew(t *testing.T) {
	r := newRig(t)
	r.follow(map[string]string{"next": "other", "prod": "main"})
	r.in.Polls["main"] = Poll{Branch: "main", Head: "c1"}
	r.env().LatestCommit = "c1"
	r.env().LatestDigest = "d1"
	for _, test := range []struct {
		c    Candidate
		want string
	}{
		{Candidate{Absent: true, Digest: "d1"}, ``},
		{Candidate{Absent: true, Digest: "d2"}, `findings { environment: "prod" commit: "c1" digest: "d2" }`},
		{Candidate{Absent: true, Digest: "d1", Unsigned: true}, `findings { environment: "prod" commit: "c1" }`},
		{Candidate{Code: codeFormat, Err: "it waits"}, `error: "it waits" findings { environment: "prod" commit: "c1" }`}, // no fault
		{Candidate{Code: "cut", Err: "it broke"}, `findings { environment: "prod" commit: "c1" error_code: "cut" error: "it broke" }`},
	} {
		test.c.Environment = "prod"
		test.c.Branch = "main"
		test.c.Commit = "c1"
		r.in.Candidates["prod"] = &test.c
		prototest.Equal(t, r.decide().Proposals[0].Payload, `observe_poll { branch: "main" head: "c1" %s }`, test.want)
	}
	r.in.Polls["main"] = Poll{Branch: "main", Head: "c1", Code: "cut", Err: "it broke"}
	prototest.Equal(t, r.decide().Proposals[0].Payload, `observe_poll { branch: "main" head: "c1" error_code: "cut" error: "it broke" }`)
}

func TestOneEnvironmentThatWaitsForTheFormatIsItsOwnFinding(t *testing.T) {
	r := newRig(t)
	r.follow(map[string]string{"next": "main", "prod": "main"})
	r.in.State = r.store.State()
	r.in.Polls["main"] = Poll{Branch: "main", Head: "c1"}
	r.in.Candidates["prod"] = &Candidate{Environment: "prod", Branch: "main", Commit: "c1", Code: codeFormat, Err: "it waits"}
	for _, retired := range []bool{false, true} {
		r.store.State().Environment("next").Retired = retired
		var d Decisions
		decidePolls(r.in, &d)
		if m := d.Proposals[0].Payload.GetObservePoll(); (m.GetError() != "") != retired {
			t.Errorf("the other one is retired: %t: %v", retired, m)
		}
	}
}

func TestCandidateOfAnotherBranchIsIgnored(t *testing.T) {
	r := newRig(t)
	r.in.Candidates["prod"] = r.candidate("c1", "one")
	r.in.Candidates["prod"].Branch = "the one before"
	r.decides("wake 2000")
}

func TestNewDeploymentSaysWhenTheEarlierOneBeginsAndWhatItRisks(t *testing.T) {
	r := newDataRig(t)
	r.apply(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{Environment: "prod", Reason: "r", UntilMs: start + 500}}})
	r.create("c1", "one")
	c := r.candidate("c2", "two")
	c.plan.Risks = []string{"a risk"}
	r.upload(c)
	r.in.Candidates["prod"] = c
	sum := sha256.Sum256([]byte("a risk"))
	if m := r.decide().Proposals[0].Payload.GetCreateDeployment(); m.GetEarlierBeginsMs() != start+500 || !bytes.Equal(m.GetRisks(), sum[:8]) {
		t.Errorf("%v", m)
	}
}

func TestHoldThatABuildMayHaveMadeByMistakeIsReviewed(t *testing.T) {
	r := newRig(t)
	c := r.candidate("c1", "one")
	c.Problems = []string{"wrong"}
	c.ReasonCode = "validation_failed"
	r.apply(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: c.command(r.env().Sequence, start)}})
	valid := settledAs(r.store.State(), r.env(), "c1", c.Digest, true)
	invalid := settledAs(r.store.State(), r.env(), "c1", c.Digest, false)
	if valid || !invalid {
		t.Errorf("settled if valid: %t, if still invalid: %t", valid, invalid)
	}
}
