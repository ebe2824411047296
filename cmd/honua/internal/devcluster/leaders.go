package devcluster

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// leaderPollInterval is the time between two status requests to a node.
	leaderPollInterval = time.Second
	// causePatience is how long the announcement of a leader waits for a node that knows the cause.
	causePatience = 2 * time.Second
	// statusTimeout limits one status request.
	statusTimeout = 5 * time.Second
)

// localStatus returns what one of the nodes knows of the cluster, or nil if none responds.
func localStatus(ctx context.Context, addresses ...string) *pb.GetStatusResponse {
	cluster, err := client.New(client.Config{Addresses: addresses, Timeout: statusTimeout})
	if err != nil {
		return nil
	}
	defer cluster.Close()
	status, err := cluster.Cluster().GetStatus(ctx, &pb.GetStatusRequest{Consistency: pb.Consistency_CONSISTENCY_STALE})
	if err != nil {
		return nil
	}
	return status
}

// announceLeaders prints a line for each leader after the given term, until the context ends. It polls the nodes
// separately, because any of them may be frozen, or may have lost its history in a restart.
func (c *Cluster) announceLeaders(ctx context.Context, term uint64) {
	announcer := &leaderAnnouncer{say: c.say, announced: term}
	var polls sync.WaitGroup
	for _, address := range c.layout.Addresses() {
		polls.Go(func() {
			for clock.Sleep(ctx, leaderPollInterval) {
				announcer.observe(localStatus(ctx, address), time.Now())
			}
		})
	}
	polls.Wait()
}

// leaderAnnouncer turns the statuses of all nodes into one line for each new leader.
type leaderAnnouncer struct {
	say func(format string, args ...any)

	mu sync.Mutex
	// announced is the term of the last line.
	announced uint64
	// pendingSince is when a later leader was first seen. It is zero if there is none.
	pendingSince time.Time
}

func (a *leaderAnnouncer) observe(status *pb.GetStatusResponse, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, change := range slices.Backward(status.GetLeaderChanges()) {
		if change.GetCause() == string(leaderchange.Unknown) {
			continue
		}
		leaderless := change.GetLeaderless().AsDuration().Round(time.Millisecond)
		detail := fmt.Sprintf(", after %s without a leader: %s", leaderless, change.GetDescription())
		a.announce(change.GetNewLeaderId(), change.GetTerm(), detail)
	}
	if status.GetLeaderId() == "" || status.GetTerm() <= a.announced {
		return
	}
	if a.pendingSince.IsZero() {
		a.pendingSince = now
	}
	if now.Sub(a.pendingSince) >= causePatience {
		a.announce(status.GetLeaderId(), status.GetTerm(), "")
	}
}

func (a *leaderAnnouncer) announce(leader string, term uint64, detail string) {
	if term > a.announced {
		a.say("%s is the new leader in term %d%s", leader, term, detail)
		a.announced = term
		a.pendingSince = time.Time{}
	}
}
