//go:build !quicktest

package fsm_test

import (
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestI16RetentionKeepsTheChainVerifiable(t *testing.T) {
	l := newLab(t)
	denials := &pb.RecordDenials{NodeId: "a"}
	l.refused(l.submit("", denials), fsm.ClassInvalid, "bad_denials")
	for i := range 100 {
		denials.Denials = append(denials.Denials, &pb.DenialValue{Identity: "eve", Method: fmt.Sprint("m", i), Reason: "role", Count: 3})
	}
	for range 202 {
		l.advance(second)
		l.ok(l.apply(fsm.Header{Proposer: "a", ProposedAt: l.now}, denials))
	}
	check := fsm.VerifyAudit(l.state)
	if !check.Intact || check.Records != 20_000 || check.First < 100 || check.Anchor == [32]byte{} {
		t.Fatalf("the chain is %+v", check)
	}
}
