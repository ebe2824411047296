package sim

import (
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/review"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/leader"
)

// Time limits of the leader half and of its questions, in milliseconds, as in
// the product.
const (
	askTimeout = 20_000
	serveWait  = 5_000
	// heartbeatMs is how long a node may be silent before it counts as
	// unavailable.
	heartbeatMs = 2000
)

// tenure carries out, in one term and on simulated time, what the product's
// decider says.
type tenure struct {
	n     *node
	term  uint64
	over  bool
	begun int64
	// time is what the leader gives to entries: the time that it knew at the moment timed.
	time, timed int64
	// due is when the next look is scheduled; 0 if none is.
	due     int64
	decider *leader.Decider
	// heard says with which status each member was last heard.
	heard           map[string]hearsay
	pollers         map[string]*poller
	branches        []string
	settings        *fsm.Settings
	deliveryWorkers map[string]*deliveryWorker
}

// hearsay tells statuses of a member apart: news counts changes at the member,
// mine counts changes at the listener, because the two clocks are compared.
type hearsay struct {
	incarnation string
	news, mine  uint64
}

// lead begins the leader half of a term, once the entries of earlier terms are
// applied. An earlier tenure of the same node ends first.
func (w *world) lead(n *node, term uint64) {
	if n.tenure != nil {
		n.tenure.end()
	}
	t := &tenure{n: n, term: term, begun: w.now, decider: leader.NewDecider(), heard: map[string]hearsay{}, pollers: map[string]*poller{}, deliveryWorkers: map[string]*deliveryWorker{}}
	n.tenure = t
	t.time = n.state.Now()
	t.timed = w.now
	if t.time == 0 {
		t.time = n.clock()
		w.misled = w.misled || n.skew != 0 // a cluster begins with the clock of its first leader
	}
	if n.state.Settings() == nil {
		t.propose(w.initCluster(), func(fsm.Result, error) {})
	}
	t.kick(1)
}

// time returns the time that a node gives to entries while it leads.
func (n *node) time() int64 {
	if n.tenure == nil {
		return n.state.Now()
	}
	return n.tenure.time + n.w.now - n.tenure.timed
}

func (t *tenure) end() {
	t.over = true
	for _, branch := range t.branches {
		t.pollers[branch].stop()
	}
	if t.n.tenure == t {
		t.n.tenure = nil
	}
}

// after schedules something that only this tenure does.
func (t *tenure) after(ms int64, run func()) {
	t.n.after(ms, func() {
		if !t.over {
			run()
		}
	})
}

// kick schedules a look, unless an earlier one is scheduled.
func (t *tenure) kick(ms int64) {
	at := t.n.w.now + max(ms, 2)
	if t.over || (t.due != 0 && t.due <= at) {
		return
	}
	t.due = at
	t.after(at-t.n.w.now, func() {
		if t.due == at {
			t.due = 0
			t.look()
		}
	})
}

func (t *tenure) stateChanged() {
	t.kick(2)
	for _, branch := range t.branches {
		t.pollers[branch].stateChanged()
	}
}

// uptime is the time since the term began, which does not depend on how a clock
// is set.
func (t *tenure) uptime() time.Duration { return time.Duration(t.n.w.now-t.begun) * time.Millisecond }

// look gathers what is known, lets the decider decide, and carries out its
// actions. It reports whether something rests or is under way.
func (t *tenure) look() (busy bool) {
	w := t.n.w
	n := t.n
	w.count("looks")
	if !t.founded() {
		return true
	}
	t.follow()
	t.admit()
	members := w.members()
	for _, id := range members {
		t.hear(w.node(id))
	}
	actions := t.decider.Look(leader.Observation{
		State: n.state, Format: n.format, Now: n.clock(), Uptime: t.uptime(), Voters: w.voters(), Members: members, Silence: t.silence,
	})
	if actions.Time > 0 {
		t.time = actions.Time
		t.timed = w.now
	}
	for _, action := range actions.Begin {
		t.carryOut(action)
	}
	for _, branch := range actions.Reread {
		if p := t.pollers[branch]; p != nil {
			p.kick()
		}
	}
	t.messages()
	wake := actions.Wake.Milliseconds()
	if wake == heartbeatMs {
		wake = t.deadline()
	}
	if wake > 0 && actions.Wake < time.Hour {
		t.kick(wake)
	}
	return actions.Resting || !t.decider.Idle() || len(actions.Reread) > 0
}

// founded lets a new cluster begin with the newest format that all its nodes know and with all settings, before any
// node is admitted, as the product does. It reports whether that is done.
func (t *tenure) founded() bool {
	w := t.n.w
	state := t.n.state
	file := t.n.settingsFile
	if state.Settings() == nil {
		return true // the first entry is under way
	}
	for range state.Nodes() {
		return true
	}
	common := uint32(newest)
	for _, n := range w.nodes {
		common = min(common, n.format)
	}
	switch {
	case !state.FormatEnabled(common):
		t.once("format", &pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: common}}})
		return false
	case state.Settings().FileDigest != file.digest:
		t.once("settings", &pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{
			Settings: file.settings, FileDigest: file.digest, Supporters: []string{t.n.id}, Reason: "the cluster begins with them",
		}}})
		return false
	}
	return true
}

func (t *tenure) silence(id string) time.Duration {
	if since, silent := t.n.unreachable[id]; silent {
		return time.Duration(t.n.w.now-since) * time.Millisecond
	}
	return 0
}

// deadline returns how long it takes until a time limit in the state is
// reached; 0 if there is none. The decider also asks to be woken regularly to
// see whether every node can still be reached. That is not needed here: losing
// contact to a node wakes the leader half.
func (t *tenure) deadline() int64 {
	next := int64(0)
	now := t.n.clock()
	take := func(at int64) {
		if at > now && (next == 0 || at < next) {
			next = at
		}
	}
	state := t.n.state
	for env := range state.Environments() {
		if env.Operation != nil {
			take(env.Operation.Deadline)
		}
		if env.Pause != nil {
			take(env.Pause.Until)
		}
		take(env.HealthDue())
		for _, id := range env.Waiting {
			take(state.Deployment(id).ApprovalExpires())
			take(state.Deployment(id).ReminderDue())
			take(state.GateStatus(state.Deployment(id), now).Opens)
			for _, test := range review.Awaited(review.Tests(state, state.Deployment(id))) {
				take(test.Timeout)
			}
		}
	}
	for _, gate := range state.Gates() {
		if gate.HealthyFor > 0 {
			take(now + gateLook)
		}
	}
	if freeze := state.Meta().Freeze; freeze != nil {
		take(freeze.Until)
	}
	return max(0, next-now)
}

// carryOut carries out an action of the decider.
func (t *tenure) carryOut(action leader.Action) {
	done := func(ok bool, effect func()) {
		if t.over {
			return
		}
		t.decider.Finish(action.Key, t.uptime(), ok)
		if ok {
			effect()
		}
		t.kick(2)
	}
	switch {
	case action.Question != nil:
		t.ask(*action.Question, done)
	case action.Review != nil:
		t.review(*action.Review, done)
	case action.Upload != nil:
		t.upload(action.Upload, done)
	default:
		t.propose(action.Proposal, func(r fsm.Result, err error) {
			done(err == nil && r.Refusal == nil, func() { t.decider.Executed(action.Proposal) })
		})
	}
}

// finish is called when an action ends. ok tells whether it succeeded, and
// effect tells the decider what it changed.
type finish func(ok bool, effect func())

// propose puts a decision of this term into the log.
func (t *tenure) propose(payload *pb.Payload, answer func(fsm.Result, error)) {
	life := t.n.lives
	t.n.w.propose(t.n, fsm.Header{Term: t.term, IssuedAt: t.n.clock()}, payload, nil, func(r fsm.Result, err error) {
		if t.n.up && t.n.lives == life && !t.over {
			answer(r, err)
		}
	})
}

// hear takes the status of a member, if the member can be reached and there is
// news.
func (t *tenure) hear(n *node) {
	w := t.n.w
	if w.blocked(t.n, n) {
		t.decider.Heard(n.id, nil, t.n.clock())
		delete(t.heard, n.id)
		return
	}
	now := hearsay{incarnation: n.incarnation, news: n.news, mine: t.n.news}
	// Without news, the status would be the same as before.
	if n.half == nil || t.heard[n.id] == now || !w.connected(t.n, n) || w.harm(0.1, "status lost") {
		return
	}
	status, err := n.half.GetNodeStatus(w.ctx, &pb.GetNodeStatusRequest{})
	if err != nil {
		w.broken("driver", "%v", err)
	}
	if !w.planted(HideBuild) {
		status.Format = n.format
	}
	status.StartedMs = 0 // as if it had run its build for long: then a later format comes into force as soon as all nodes know it
	t.decider.Heard(n.id, status, t.n.clock())
	t.heard[n.id] = now
}

// admit puts members on record, as the cluster does when it admits them.
func (t *tenure) admit() {
	for _, n := range t.n.w.nodes {
		known := t.n.state.Node(n.id)
		switch {
		case n.member && n.up && t.n.state.Settings() != nil && (known == nil || known.Incarnation != n.incarnation):
			t.register(n)
		case !n.member && known != nil:
			t.once("forget/"+n.id, &pb.Payload{Command: &pb.Payload_ForgetNode{
				ForgetNode: &pb.ForgetNode{NodeId: n.id, Reason: "not in the configuration"},
			}})
		}
	}
}

func (t *tenure) register(n *node) {
	t.once("register/"+n.id, &pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{
		NodeId: n.id, Incarnation: n.incarnation, Voter: true, Version: "sim", RaftAddress: n.id + ":7701",
		GrpcAddress: n.id + ":7700", HttpAddress: n.id + ":5000", GossipAddress: n.id + ":7702",
	}}})
}

// once proposes a decision that in the product the cluster makes, not the
// decider. Only one with the same key is under way at a time.
func (t *tenure) once(key string, payload *pb.Payload) {
	if t.decider.Begin(key, t.uptime()) {
		t.carryOut(leader.Action{Key: key, Proposal: payload})
	}
}

// ask is a question with the index of the state from which it was asked.
type ask struct {
	leader.Ask
	index uint64
}

// ask carries a question to a node and the answer back. Both may be lost, or
// arrive twice.
func (t *tenure) ask(q leader.Question, done finish) {
	w := t.n.w
	question, ok := q.Ask(t.n.state)
	n := w.node(q.Node)
	if !ok || n == nil || !w.calls(t.n, n) {
		t.after(1, func() { done(false, nil) })
		return
	}
	finished := false
	once := func(ok bool, effect func()) {
		if !finished {
			finished = true
			done(ok, effect)
		}
	}
	limit := int64(askTimeout)
	if q.Verify {
		limit = serveWait
	}
	t.after(limit, func() { once(false, nil) })
	if w.harm(0.04, "question lost") {
		return
	}
	t.deliver(n, question, q, once)
	if w.harm(0.04, "question repeated") {
		t.after(w.between(1, 10_000), func() { t.deliver(n, question, q, once) })
	}
}

func (t *tenure) deliver(n *node, question leader.Ask, q leader.Question, done finish) {
	w := t.n.w
	incarnation := n.incarnation
	n.after(w.between(1, 5), func() {
		if n.incarnation != incarnation || (question.Stage != nil && n.stillImports(question.Stage)) {
			return
		}
		n.hear(ask{question, t.n.applied}, func(staged *pb.StageResponse, verified *pb.VerifyResponse) {
			if w.harm(0.04, "answer lost") {
				return
			}
			delay := w.between(1, 5)
			if w.harm(0.03, "answer late") {
				delay = w.between(1000, 30_000)
			}
			t.after(delay, func() { t.answered(q, staged, verified, done) })
		})
	})
}

func (t *tenure) answered(q leader.Question, staged *pb.StageResponse, verified *pb.VerifyResponse, done finish) {
	var a leader.Answer
	ok := true
	if q.Verify {
		a, ok = leader.Verified(verified)
	} else {
		a = leader.Staged(staged)
	}
	if !ok || !q.Counts(t.n.state, a) {
		done(false, nil)
		return
	}
	done(true, func() { t.decider.Answered(q, a) })
}

// chunkBytes is small, so that a version has several chunks.
const chunkBytes = 150

// upload puts a candidate's version into the state, chunk by chunk.
func (t *tenure) upload(c *leader.Candidate, done finish) {
	w := t.n.w
	if w.library.packedVersions[c.Digest] == nil {
		w.broken("driver", "the library lacks the version %.7s of %s", c.Digest, c.Environment)
	}
	var chunks []*pb.Payload
	for chunk := range leader.Chunks(c, w.id("upload"), w.library.packedVersions[c.Digest], chunkBytes) {
		chunks = append(chunks, chunk)
	}
	var next func(i int)
	next = func(i int) {
		if i == len(chunks) {
			done(true, func() {})
			return
		}
		t.propose(chunks[i], func(r fsm.Result, err error) {
			switch {
			case err == nil && r.Refusal == nil:
				next(i + 1)
			case err == nil && leader.Faulty(r.Refusal):
				w.broken("driver", "a content was refused: %v", r.Refusal)
			default:
				done(false, nil)
			}
		})
	}
	next(0)
}
