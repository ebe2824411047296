package acceptance

import (
	"errors"
	"slices"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// errSeen ends a watch when the expected event has arrived.
var errSeen = errors.New("seen")

// Two clients watch, and one of them is connected to the leader that is killed. Both get every event once and in order.
func TestWatchersLoseNoEventWithTheLeader(t *testing.T) {
	t.Parallel()
	c := startGated(t)
	first := await(t, c, production, c.Repo.Commits()[0], awaiting)
	c.CLI("deployment", "approve", first.GetId(), "--approver", "grace").Expect(t, 0)
	leader := c.Leader()
	watchers := [][]string{append([]string{leader.GRPC}, c.Addresses()...), {c.Others(leader)[0].GRPC}}
	seen := make([][]string, len(watchers))
	errs := make([]error, len(watchers))
	begun := make(chan struct{}, len(watchers))
	var watching sync.WaitGroup
	for i, addresses := range watchers {
		watching.Go(func() { seen[i], errs[i] = follow(t, addresses, first.GetId(), begun) })
	}
	for range watchers {
		wait.Receive(t, begun)
	}
	got := ways()[0].run(t, c, 3)
	wait.Done(t, watching.Wait)
	for i := range watchers {
		if errs[i] != nil || !slices.Equal(seen[i], actions(got)) {
			t.Errorf("watcher %d saw %v (%v), on record are %v", i+1, seen[i], errs[i], actions(got))
		}
	}
}

// follow returns the events of production's next deployment, until it is completed. It ignores the deployment before,
// because a node may still send the end of that one.
func follow(t *testing.T, addresses []string, before string, begun chan<- struct{}) (seen []string, err error) {
	told := sync.OnceFunc(func() { begun <- struct{}{} })
	defer told()
	c, err := client.New(client.Config{Addresses: addresses})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	err = connection.Each(c.WatchDeployments(t.Context(), &pb.WatchDeploymentsRequest{Environment: production}), func(m *pb.WatchDeploymentsResponse) error {
		told()
		if m.GetEvent() == nil || m.GetDeployment().GetId() == before {
			return nil
		}
		seen = append(seen, m.GetEvent().GetAction())
		if m.GetEvent().GetAction() == "deployment.completed" {
			return errSeen
		}
		return nil
	})
	if errors.Is(err, errSeen) {
		err = nil
	}
	return seen, err
}
