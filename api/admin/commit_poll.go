package admin

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// waitPollInterval is the least time between two polls that one node requests for the waiting clients of an environment.
// Viewers can wait, so they must not be able to flood the Git server.
const waitPollInterval = 2 * time.Second

// restsOnLastPoll reports whether a result would be wrong if the branch had been reset to the commit since the last poll.
// That is so if only a later commit vouches for it, or if it is said to have left the branch.
func restsOnLastPoll(state *fsm.State, env *fsm.Environment, response *pb.WaitForCommitResponse) bool {
	id := response.GetCommit()
	switch {
	case env.Retired, id == env.KnownHead():
		return false
	case response.GetState() == pb.CommitState_COMMIT_STATE_SERVED:
		return id != env.SyncedCommit && state.DeploymentByDigest(env.Name, id, env.Active.Digest) == nil
	default:
		return response.GetState() == pb.CommitState_COMMIT_STATE_FAILED
	}
}

// confirmHead changes a result to WAITING until a poll has finished that began after the client's wait. generation is 0
// unless that poll has been requested.
func (s *commits) confirmHead(ctx context.Context, env *fsm.Environment, generation uint64, response *pb.WaitForCommitResponse) (_ uint64, err error) {
	if generation == 0 {
		generation, err = s.polls.request(ctx, env.Name, s.Proposer)
		if err != nil {
			return 0, s.readFailed(err)
		}
	}
	if env.PollDone < generation {
		response.State = pb.CommitState_COMMIT_STATE_WAITING
		response.Reasons = commitReason("polling", "", "the leader is checking whether %s has moved", env.Branch)
	}
	return generation, nil
}

// pollRequests limits the rate of polls. Clients that wait for their turn together share one.
type pollRequests struct {
	byEnvironment sync.Map // of *pollTurn
}

type pollTurn struct {
	// lock guards the other fields. Unlike with a mutex, a caller can stop waiting for it.
	lock        *semaphore.Weighted
	requestedAt time.Time
	generation  uint64
}

// request returns the generation of a poll that was requested after this call began.
func (p *pollRequests) request(ctx context.Context, environment string, proposer Proposer) (uint64, error) {
	arrived := time.Now()
	stored, _ := p.byEnvironment.LoadOrStore(environment, &pollTurn{lock: semaphore.NewWeighted(1)})
	turn := stored.(*pollTurn)
	if err := turn.lock.Acquire(ctx, 1); err != nil {
		return 0, err
	}
	defer turn.lock.Release(1)
	if turn.requestedAt.After(arrived) && turn.generation > 0 {
		return turn.generation, nil
	}
	if !clock.Sleep(ctx, time.Until(turn.requestedAt.Add(waitPollInterval))) {
		return 0, ctx.Err()
	}
	turn.requestedAt = time.Now()
	poll := &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{Environment: environment, Automatic: true}}
	result, err := proposer.Propose(ctx, "", turn.requestedAt.UnixMilli(), nil, &pb.Payload{Command: poll})
	turn.generation = result.Value
	if err != nil {
		return 0, err
	}
	return result.Value, result.Err()
}
