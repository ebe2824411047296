package sim

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	half "github.com/honua-io/honua-gitops/reconciler/node"
)

// Limits of settle. A cluster that is not at rest by then never will be.
const (
	settleMs    = 15 * 60 * 1000
	settleSteps = 20_000
	// quietEvery is the average number of steps between two checks for rest.
	// The number varies: a fixed one could hit a poll each time.
	quietEvery = 16
)

// chaos lets things happen for a while, faults included.
func (w *world) chaos() {
	end := int(w.between(150, 350))
	switch w.random.IntN(20) {
	case 0:
		end = int(w.between(1000, 3000))
	case 1, 2, 3, 4:
		end = int(w.between(400, 900))
	}
	if w.withData() {
		end *= 3 // transfers take many steps
	}
	if w.alwaysGated || w.fastBranch() {
		end += 1000
	}
	if w.aboutPolicies() && !w.planted(TrustBackup) {
		end = 6000
	}
	if w.config.steps > 0 {
		end = min(end, w.config.steps)
	}
	for w.steps < end && w.step() {
	}
}

// settle heals everything, waits until the cluster is at rest, and checks the
// result.
func (w *world) settle() {
	w.say("everything heals")
	w.calm = true
	w.calmIndex = w.raft.commitIndex()
	for _, b := range w.git.branches {
		b.fault = nil
		b.deleted = false
	}
	w.upgraded()
	for _, n := range w.nodes {
		n.skew = 0
		n.slow = false
		n.news++
		n.start()
	}
	w.unite()
	w.openGates()
	until := w.now + settleMs
	last := w.steps + settleSteps
	for {
		for range w.between(quietEvery/2, 2*quietEvery) {
			if !w.step() {
				w.broken("liveness", "nothing happens any more")
			}
		}
		w.finishBurst()
		restless := w.restless()
		if restless == "" {
			break
		}
		w.say("no rest: %s", restless)
		if w.now > until || w.steps > last {
			w.broken("liveness", "no rest: %s", restless)
		}
	}
	w.verdict()
}

// finishBurst takes the steps that are due within a moment. Most steps of a cluster at rest belong to a poll, in the middle
// of which it does not look so.
func (w *world) finishBurst() {
	const momentMs = 20
	for range quietEvery {
		if len(w.queue.events) == 0 || w.queue.events[0].at > w.now+momentMs {
			return
		}
		w.step()
	}
}

// openGates lets an admin end the pauses, in most runs.
func (w *world) openGates() {
	if w.random.IntN(4) == 0 {
		return
	}
	c := w.callers[0]
	c.ask(resume(""), func() {})
	for _, name := range environmentNames {
		c.ask(resume(name), func() {})
	}
}

// restless says what is not at rest; empty if everything is.
func (w *world) restless() string {
	l := w.raft.leader
	if l == nil || l.tenure == nil || len(w.raft.tail) > 0 {
		return "nobody leads, or proposals are under way"
	}
	for _, n := range w.nodes {
		switch {
		case !n.up || (!n.member && n.wantsIn) || (n.member && !n.voter):
			return n.id + " is not back"
		case w.outage == "" && slices.ContainsFunc(n.half.Serves(), func(s half.Serving) bool { return strings.Contains(s.Drift, damage) }):
			return n.id + " has not noticed yet that its data are mended"
		case n.member && (n.applied < w.raft.commitIndex() || n.acting):
			return fmt.Sprintf("%s is behind: it has %d of %d, is activating: %t", n.id, n.applied, w.raft.commitIndex(), n.acting)
		}
	}
	if restless := w.restlessFiles(l.state); restless != "" {
		return restless
	}
	for _, r := range w.book.requests {
		if !r.done {
			return "request " + r.id + " is not decided"
		}
	}
	if format := l.state.Meta().Format; format < newest {
		return fmt.Sprintf("format %d is still in force", format)
	}
	if ahead := l.state.Now() - w.now; ahead > fsm.ClockTolerance {
		return fmt.Sprintf("the replicated clock is %d ms ahead", ahead)
	}
	for env := range l.state.Environments() {
		if restless := w.restlessEnvironment(env); restless != "" {
			return restless
		}
	}
	if unread := w.unread(l.state); unread != "" {
		return unread
	}
	if l.tenure.look() {
		return "the leader half is busy"
	}
	return ""
}

func (w *world) restlessEnvironment(env *fsm.Environment) string {
	if env.Retired {
		return ""
	}
	head, _ := w.git.headOf(env.Branch)
	switch {
	case env.Operation != nil && !env.Operation.Gated:
		return "an operation on " + env.Name + " is under way: " + env.Operation.Phase.String()
	case env.PollDone < env.PollRequested:
		return "a poll of " + env.Name + " was asked for"
	case env.LatestCommit != head.sha:
		return env.Name + " does not know the head of its branch"
	case env.PollErrorCode != "":
		return env.Name + " cannot be polled: " + env.PollErrorCode
	case slices.ContainsFunc(env.Waiting, func(id string) bool { return opensLater(w.raft.leader.state, w.raft.leader.state.Deployment(id)) }):
		return "the gate of " + env.Name + " has not opened yet"
	case w.book.polls[env.Branch] < 2:
		return env.Branch + " was not polled since the last change"
	}
	return ""
}

// counted notes the polls that were committed since everything healed.
func (t *transition) counted() {
	p := t.payload.GetObservePoll()
	if p == nil || !t.b.w.calm || p.GetErrorCode() != "" {
		return
	}
	if head, ok := t.b.w.git.headOf(p.GetBranch()); ok && head.sha == p.GetHead() && t.entry.term == t.b.w.raft.term {
		t.b.polls[p.GetBranch()]++
	}
}
