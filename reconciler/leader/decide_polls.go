package leader

import (
	"cmp"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// decidePolls records polls. It records a poll for an environment only after its finding is settled, so that callers that
// wait for the poll generation find the result.
func decidePolls(in Inputs, d *Decisions) {
	for _, branch := range slices.Sorted(maps.Keys(in.Polls)) {
		newest := in.Polls[branch]
		poll := newest
		envs := []*fsm.Environment(nil)
		whole := true
		if newest.Code == "" {
			poll, envs, whole = nextPart(&in, newest)
		}
		if !whole && len(envs) == 0 {
			continue
		}
		m := &pb.ObservePoll{
			Branch: branch, Head: poll.Head, Tag: poll.Tag, ErrorCode: poll.Code, Error: poll.Err,
			NextPollMs: newest.NextPoll, Generation: poll.Generation, Findings: findings(in, envs, poll.Head),
		}
		if !whole {
			for _, env := range envs {
				m.Environments = append(m.Environments, env.Name)
			}
		}
		countWaiting(m, len(envs))
		d.propose("poll/"+branch, &pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: m}})
	}
}

// nextPart returns the environments for which a successful poll can be recorded now, and whether those are all of its branch.
// It leaves out the environments that are busy with bulk work (I22), but waits for those that settle in a moment, so that a
// poll is usually one command. For pinned environments it returns their earlier poll.
func nextPart(in *Inputs, newest Poll) (poll Poll, envs []*fsm.Environment, whole bool) {
	pollOf := func(env *fsm.Environment) Poll { return cmp.Or(in.pinned[newest.Branch][env.Name], newest) }
	var open []*fsm.Environment
	watching := 0
	busy := map[string]bool{}
	for env := range in.State.Environments() {
		if env.Retired || env.Branch != newest.Branch {
			continue
		}
		watching++
		if in.recorded[newest.Branch][env.Name] {
			continue
		}
		open = append(open, env)
		if c := in.Candidates[env.Name]; c != nil && (c.Commit != pollOf(env).Head || c.isBusy(in, env)) {
			busy[env.Name] = true
		}
	}
	addGated(in.State, busy)
	poll = newest
	for _, env := range open {
		c := in.Candidates[env.Name]
		switch {
		case busy[env.Name]:
		case c != nil && c.isUnsettled(in.State, env):
			return newest, nil, false
		case env.AwaitedPoll != 0 && in.headPending(env): // recording the poll unblocks deployments after a restore, so record the head first
			return newest, nil, false
		case len(envs) == 0 || pollOf(env) == poll:
			poll = pollOf(env)
			envs = append(envs, env)
		}
	}
	return poll, envs, len(envs) == watching
}

// addGated adds the environments behind the gates of some. A gate needs the poll of its source first.
func addGated(state *fsm.State, environments map[string]bool) {
	for size := 0; size < len(environments); {
		size = len(environments)
		for env, gate := range state.Gates() {
			if environments[gate.Environment] {
				environments[env.Name] = true
			}
		}
	}
}

// isUnsettled reports whether something has yet to be recorded of a candidate.
func (c *Candidate) isUnsettled(state *fsm.State, env *fsm.Environment) bool {
	return c.fetching || (c.Code == "" && !c.Absent && !c.settled(state, env))
}

// isBusy reports whether a candidate waits for bulk work: a download, a comparison, a transfer or a large upload.
func (c *Candidate) isBusy(in *Inputs, env *fsm.Environment) bool {
	if !c.inProgress() && len(c.Data) == 0 && len(c.Encoded) <= maxConcurrentUploads {
		return false
	}
	if !c.isUnsettled(in.State, env) { // first, because the rest reads every file
		return false
	}
	if c.inProgress() || len(c.Encoded) > maxConcurrentUploads {
		return true
	}
	return len(in.versions.UnreplicatedFiles(in.State, in.Voters, c.Data)) > 0
}

// countWaiting counts a poll as a success if every environment that it covers has a commit that waits for a later format
// of the log. The repository was read, and alerts for stalled polls should not fire during an upgrade. The state can
// keep the reason beside a success, but only one for the whole command. If only some environments wait, they are
// therefore recorded as failures.
func countWaiting(m *pb.ObservePoll, environments int) {
	other := func(f *pb.PollFinding) bool { return f.GetErrorCode() != codeFormat }
	if len(m.GetFindings()) == 0 || len(m.GetFindings()) != environments || slices.ContainsFunc(m.GetFindings(), other) {
		return
	}
	m.Error = m.GetFindings()[0].GetError()
	for _, f := range m.GetFindings() {
		f.ErrorCode = ""
		f.Error = ""
	}
}

// findings returns the news about some environments, whose candidates are settled.
func findings(in Inputs, envs []*fsm.Environment, head string) (found []*pb.PollFinding) {
	for _, env := range envs {
		c := in.Candidates[env.Name]
		if c == nil {
			continue
		}
		digest := c.Digest
		if c.Unsigned {
			digest = ""
		}
		if c.Code != "" || env.LatestCommit != head || env.LatestDigest != digest {
			found = append(found, &pb.PollFinding{Environment: env.Name, Commit: head, Digest: digest, ErrorCode: c.Code, Error: c.Err})
		}
	}
	for _, f := range found { // all of them have to fit into one entry of the log
		f.Error = truncate(f.GetError(), max(maxErrorText/10, maxFindingsText/len(found)))
	}
	return found
}

// maxFindingsText limits the texts of errors in one command, in bytes. If there are very many findings, each text is
// cut to a tenth.
const maxFindingsText = 64 << 10
