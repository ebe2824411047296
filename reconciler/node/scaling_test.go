package node

import (
	"fmt"
	"runtime"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// costOfChange returns the bytes that a node allocates to follow one change of the state, and how often it asks the cluster
// whether it has caught up.
func costOfChange(t *testing.T, environments int) (allocated uint64, questions int) {
	t.Helper()
	names := []string{"staging"}
	for i := 1; i < environments; i++ {
		names = append(names, fmt.Sprint("region-", i))
	}
	l := newLabOf(t, names...)
	l.alter = func(c *Config) {
		c.Access.OpenPreviews = false
		c.CaughtUp = func() bool {
			questions++
			return true
		}
	}
	n := l.open()
	defer n.Close()
	l.catchUp(n)
	l.lead(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "n2", Incarnation: "i2"}}})

	questions = 0
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	l.catchUp(n)
	entries, _ := n.Restrictions("staging", "")
	runtime.ReadMemStats(&after)
	if len(entries) == 0 {
		t.Error("staging is not private")
	}
	return after.TotalAlloc - before.TotalAlloc, questions
}

// Every node does this work after each write, and a reader may wait for the restrictions (I40).
func TestFollowingAChangeGrowsLinearlyWithEnvironments(t *testing.T) {
	fewBytes, fewQuestions := costOfChange(t, 50)
	manyBytes, manyQuestions := costOfChange(t, 500)
	// The capacity of a map doubles, so that tenfold entries can take twenty times the memory.
	if manyBytes > 20*fewBytes {
		t.Errorf("50 environments allocate %d bytes, and 500 allocate %d", fewBytes, manyBytes)
	}
	if manyQuestions != fewQuestions {
		t.Errorf("the cluster is asked %d times for 50 environments, and %d times for 500", fewQuestions, manyQuestions)
	}
}
