package admin

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// defaultCommitWait and maxCommitWait limit how long a WaitForCommit call blocks. Both are shorter than the timeouts
	// of common proxies.
	defaultCommitWait = 20 * time.Second
	maxCommitWait     = 30 * time.Second
	// commitResponseTime is the time reserved for reading the state and responding. WaitForCommit stops waiting this long
	// before the caller's deadline.
	commitResponseTime = time.Second
	// laggingPoll is how often to query the status of the nodes that do not serve the commit yet. Waiting for their
	// regular status reports would be slower, because those reach the leader only once a second.
	laggingPoll = 100 * time.Millisecond

	minCommitDigits = 4
	maxCommitDigits = 64

	// tagNotFound is the code of a poll that found the deployed tag, or every tag of the range, to be gone.
	tagNotFound = "tag_not_found"
)

// commits implements the CommitService.
type commits struct {
	pb.UnimplementedCommitServiceServer
	*core
	polls pollRequests
}

// WaitForCommit returns when a commit is served or has failed, or when the request's timeout expires.
func (s *commits) WaitForCommit(ctx context.Context, r *pb.WaitForCommitRequest) (*pb.WaitForCommitResponse, error) {
	if err := checkCommitRequest(r); err != nil {
		return nil, err
	}
	if _, err := s.mayRead(ctx, r.GetEnvironment()); err != nil {
		return nil, err
	}
	until := time.Now().Add(commitWait(ctx, r))
	generation := r.GetPollGeneration()
	for {
		// Read the state again for every response, so that a node that lost its leader while waiting returns an error, not
		// stale state.
		state, err := s.read(ctx, r.GetConsistency())
		if err != nil {
			return nil, err
		}
		env, err := findEnvironment(state, r.GetEnvironment())
		if err != nil {
			return nil, err
		}
		response, err := s.commitResponse(ctx, state, env, strings.ToLower(r.GetCommit()))
		if err != nil {
			return nil, err
		}
		if r.GetConfirmHead() && restsOnLastPoll(state, env, response) {
			generation, err = s.confirmHead(ctx, env, generation, response)
			if err != nil {
				return nil, err
			}
		}
		response.PollGeneration = generation
		settled := response.GetState() == pb.CommitState_COMMIT_STATE_SERVED || response.GetState() == pb.CommitState_COMMIT_STATE_FAILED
		progressed := r.GetAfterIndex() != 0 && env.Changed > r.GetAfterIndex()
		wait := time.Until(until)
		if settled || progressed || wait <= 0 {
			return response, nil
		}
		if len(response.GetVotersBehind())+len(response.GetReplicasBehind()) > 0 {
			wait = min(wait, laggingPoll)
		}
		if err := s.awaitEnvironment(ctx, env, wait); err != nil {
			return nil, err
		}
	}
}

func checkCommitRequest(r *pb.WaitForCommitRequest) error {
	var c check
	c.name("environment", r.GetEnvironment())
	c.commit("commit", r.GetCommit())
	if r.GetTimeout().AsDuration() < 0 {
		c.add("timeout", "must not be negative")
	}
	return c.err()
}

// commit checks the id of a commit, or its beginning.
func (c *check) commit(field, id string) {
	if len(id) < minCommitDigits || len(id) > maxCommitDigits || strings.Trim(id, "0123456789abcdefABCDEF") != "" {
		c.add(field, "must be a commit id of %d to %d hexadecimal digits", minCommitDigits, maxCommitDigits)
	}
}

// commitWait returns how long a call may wait.
func commitWait(ctx context.Context, r *pb.WaitForCommitRequest) time.Duration {
	wait := defaultCommitWait
	if r.GetTimeout() != nil {
		wait = min(r.GetTimeout().AsDuration(), maxCommitWait)
	}
	if deadline, ok := ctx.Deadline(); ok {
		left := time.Until(deadline)
		wait = min(wait, left-min(left/4, commitResponseTime))
	}
	return wait
}

// awaitEnvironment blocks until the environment changes or `wait` has elapsed. `known` is the environment as the caller
// last saw it.
func (s *commits) awaitEnvironment(ctx context.Context, known *fsm.Environment, wait time.Duration) error {
	timer := time.NewTimer(wait)
	defer timer.Stop()
	for {
		changed := s.Store.Changed()
		if env := s.Store.State().Environment(known.Name); env == nil || env.Changed != known.Changed {
			return nil
		}
		select {
		case <-changed:
		case <-timer.C:
			return nil
		case <-s.draining:
			return s.withLeader(&problem{failure: Draining, message: "this node is stopping: ask another one"})
		case <-ctx.Done():
			return s.readFailed(ctx.Err())
		}
	}
}

func (s *commits) commitResponse(ctx context.Context, state *fsm.State, env *fsm.Environment, prefix string) (*pb.WaitForCommitResponse, error) {
	// The reasons in the response quote the environment's status, so first remove from it everything that the caller may
	// not see.
	visible := s.withoutOtherEnvironments(identityOf(ctx), s.environmentStatus(state, env)).(*pb.Environment)
	response := &pb.WaitForCommitResponse{Environment: visible, AppliedIndex: state.Index()}
	matches := knownCommits(state, env, prefix)
	if len(matches) > 1 {
		var c check
		c.add("commit", "is ambiguous: it begins %s", strings.Join(matches, " and "))
		return nil, c.err()
	}
	if len(matches) == 1 {
		response.Commit = matches[0]
	}
	response.State, response.Reasons = judgeCommit(state, env, visible, response.GetCommit())
	if response.GetState() == pb.CommitState_COMMIT_STATE_SERVED && env.PollErrorCode == tagNotFound && restsOnLastPoll(state, env, response) {
		// Git has responded: the later release that vouches for the commit was dropped, and no poll will replace it.
		response.State = pb.CommitState_COMMIT_STATE_FAILED
		response.Reasons = commitReason(tagNotFound, "", "%s", env.PollError)
	}
	if response.GetState() != pb.CommitState_COMMIT_STATE_SERVED {
		return response, nil
	}
	lagging := s.nodesBehind(ctx, state, env, env.Active.Index)
	response.VotersBehind = lagging.voters
	response.ReplicasBehind = lagging.replicas
	if behind := slices.Concat(response.GetVotersBehind(), response.GetReplicasBehind()); len(behind) > 0 {
		response.State = pb.CommitState_COMMIT_STATE_WAITING
		response.Reasons = commitReason("nodes_behind", "", "these nodes do not serve it yet: %s", strings.Join(behind, ", "))
	}
	return response, nil
}
