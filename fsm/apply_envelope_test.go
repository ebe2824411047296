package fsm_test

import (
	"errors"
	"reflect"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func TestResultSurvivesItsWayToAFollower(t *testing.T) {
	l := newLab(t)
	for _, want := range []fsm.Result{
		{Index: 1, DeploymentID: "d1", Environment: "production", Sequence: 2, Value: 3, Replayed: true},
		l.ok(l.submit("ann", approverToken("secret", l.now+hour))), // its result names the token
		{Index: 1, Refusal: &fsm.Refusal{Class: fsm.ClassAborted, Reason: "stale", Message: "too late"}},
	} {
		data, err := fsm.EncodeResult(want)
		if got, decodeErr := fsm.DecodeResult(data); !reflect.DeepEqual(got, want) || errors.Join(err, decodeErr) != nil {
			t.Errorf("got %+v, want %+v: %v, %v", got, want, err, decodeErr)
		}
	}
}

func TestEntryNamesWhoProposedIt(t *testing.T) {
	data, err := fsm.Encode(fsm.Header{Proposer: "a", Recovery: "r1", Caller: &pb.Caller{Identity: "ada"}}, &pb.Payload{})
	var got pb.Envelope
	if err = errors.Join(err, proto.Unmarshal(data, &got)); err != nil {
		t.Fatal(err)
	}
	prototest.Has(t, &got, `proposer: "a" recovery: "r1" caller { identity: "ada" }`)
}
