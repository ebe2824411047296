package fsm

import (
	"fmt"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The number of ended sessions is limited, because the state is in the memory of every node.
func TestRevokedSessionsAreBounded(t *testing.T) {
	c := newChange(New(), Entry{Index: 1}, &pb.Envelope{})
	for i := range maxRevokedSessions - 1 {
		c.sessions.put(&sessionRecord{ID: fmt.Sprint(i), At: 1 << 40})
	}
	end := func(id string) error {
		_, err := c.endSession(&pb.EndSessionCommand{Id: id, UntilMs: 1 << 40})
		return err
	}
	if err := end("the last one"); err != nil {
		t.Fatal(err)
	}
	if refusal := AsRefusal(end("one more")); refusal == nil || refusal.Reason != "too_many_sessions" {
		t.Errorf("%v", refusal)
	}
}
