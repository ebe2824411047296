package leader

import (
	"maps"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Decider decides what a leader does next. It keeps the leader's observations and running actions in one term. It has no
// goroutine, no clock and no network of its own, and belongs to one goroutine: Lead executes its actions, and so does the
// simulator, on simulated time.
type Decider struct {
	inflight map[string]bool
	// backoffUntil says, by key, until when (as Observation.Uptime) a failed action is
	// not tried again.
	backoffUntil map[string]time.Duration
	peers        map[string]Peer
	polls        map[string]Poll
	candidates   map[string]*Candidate
	responses    map[Question]Answer
	requests     map[string]requestHistory
	windows      windows
	clocks       clocks
	heads        map[string]string
	sightings    map[string]Sighting
	versions     *planning.Versions
	pinned       map[string]map[string]Poll
	recorded     map[string]map[string]bool
	polled       firstPolls

	// rowChecks is nil if this leader does not check rows.
	rowChecks map[string]rowCheck

	// fetching has, by branch, the head that a poll is reading, until it has its first result.
	fetching map[string]string
	// busySince says since when each environment has work in progress, and planningRecorded when that was last proposed.
	busySince        map[string]time.Duration
	planningRecorded time.Duration
}

// NewDecider returns the decider of a term that begins.
func NewDecider() *Decider {
	return &Decider{
		inflight: map[string]bool{}, backoffUntil: map[string]time.Duration{}, peers: map[string]Peer{}, polls: map[string]Poll{},
		candidates: map[string]*Candidate{}, responses: map[Question]Answer{}, windows: windows{},
		clocks: clocks{voters: map[string]int64{}}, heads: map[string]string{}, sightings: map[string]Sighting{},
		pinned: map[string]map[string]Poll{}, recorded: map[string]map[string]bool{}, fetching: map[string]string{}, busySince: map[string]time.Duration{},
		polled: firstPolls{}, requests: map[string]requestHistory{}, versions: planning.NewVersions(nil),
	}
}

// Observation is what a leader sees at one moment, besides what the decider was told.
type Observation struct {
	State *fsm.State
	// Format is the newest that this build knows.
	Format uint32
	// Now is this node's clock, in Unix milliseconds. Uptime is the time since the term began; setting the clock does not
	// change it.
	Now    int64
	Uptime time.Duration
	// Voters and Members are the ids of the raft configuration.
	Voters, Members []string
	// Silence is how long raft has not heard from a member. It is 0 for this node.
	Silence func(id string) time.Duration
	// OldReadings means that the newest dialect may read an active version differently than it is served.
	OldReadings bool
	// Access decides which environments are private by default.
	Access planning.AccessDefaults
	// FileColumns looks up what this node has imported, and never waits. Without it, the columns of files are unknown.
	FileColumns planning.FileColumns
}

// Action is one thing for the leader to do: exactly one of its pointers is set.
type Action struct {
	Key      string
	Proposal *pb.Payload
	Question *Question
	Upload   *Candidate
	Review   *Review
}

// Actions is the result of one reconciliation.
type Actions struct {
	// Begin are the actions to start now. Each is in progress until Finish is called with its key.
	Begin []Action
	// Reread are the branches that are to be polled again.
	Reread []string
	// Wake is the delay until the next reconciliation, unless an event comes first.
	Wake time.Duration
	// Resting reports that an action is left out for now, because it failed a
	// moment ago.
	Resting bool
	// Time is the time that a majority of the voters' clocks shows, in Unix milliseconds; 0 if it is not known.
	Time int64
	// ClockLost reports that this node's clock is far from that time from now on. Skew is by how much it is behind.
	ClockLost bool
	Skew      time.Duration

	// upcoming is that of Decisions.
	upcoming map[string]string
}

// idle is Actions.Wake if no decision depends on the time.
const idle = time.Hour

// Look runs one reconciliation: it decides, and returns the actions that are not running yet.
func (p *Decider) Look(s Observation) Actions {
	in := p.inputs(s)
	actions := Actions{Wake: idle}
	p.evaluateClocks(s, &in, &actions)
	decided := Decide(in)
	if decided.Wake > 0 {
		actions.Wake = min(actions.Wake, max(time.Millisecond, time.Duration(decided.Wake-in.Now)*time.Millisecond))
	}
	actions.Reread = decided.Reread
	actions.upcoming = decided.upcoming
	for _, proposal := range decided.Proposals {
		p.begin(&actions, s.Uptime, Action{Key: proposal.Key, Proposal: proposal.Payload})
	}
	for _, q := range decided.Questions {
		p.begin(&actions, s.Uptime, Action{Key: q.key(), Question: &q})
	}
	for _, environment := range decided.Uploads {
		c := p.candidates[environment]
		p.begin(&actions, s.Uptime, Action{Key: "upload/" + c.Digest, Upload: c})
	}
	for _, review := range decided.Reviews {
		p.begin(&actions, s.Uptime, Action{Key: review.key(), Review: &review})
	}
	p.recordPlanning(&in, s.Uptime, &actions)
	return actions
}

// begin adds an action, unless the same one is running or backing off.
func (p *Decider) begin(actions *Actions, uptime time.Duration, a Action) {
	if rest := p.backoffUntil[a.Key] - uptime; rest > 0 {
		actions.Wake = min(actions.Wake, rest)
		actions.Resting = true
		return
	}
	if !p.Begin(a.Key, uptime) {
		return
	}
	actions.Begin = append(actions.Begin, a)
	if a.Question != nil {
		history := p.requests[a.Key]
		history.question = *a.Question
		history.started = uptime
		p.requests[a.Key] = history
	}
}

// Begin registers an action that the caller started itself. It returns false if the same one is running or backing off.
func (p *Decider) Begin(key string, uptime time.Duration) bool {
	if p.backoffUntil[key] > uptime || p.inflight[key] {
		return false
	}
	delete(p.backoffUntil, key)
	p.inflight[key] = true
	return true
}

// inputs returns the inputs of Decide, except those about the time.
func (p *Decider) inputs(s Observation) Inputs {
	for q := range p.responses {
		if operationOf(s.State, q) == nil {
			delete(p.responses, q)
		}
	}
	maps.DeleteFunc(p.requests, func(_ string, h requestHistory) bool { return operationOf(s.State, h.question) == nil })
	maps.DeleteFunc(p.backoffUntil, func(_ string, until time.Duration) bool { return until <= s.Uptime })
	for id := range p.peers {
		if !slices.Contains(s.Members, id) {
			delete(p.peers, id)
		}
	}
	for _, id := range s.Members {
		peer := p.peers[id]
		peer.SilentMs = s.Silence(id).Milliseconds()
		p.peers[id] = peer
	}
	return Inputs{
		State: s.State, OldReadings: s.OldReadings, Access: s.Access, FileColumns: s.FileColumns,
		Format: s.Format, Now: s.Now, Voters: s.Voters, Members: s.Members, Peers: p.peers,
		Polls: p.polls, Candidates: p.candidates, Answers: p.responses, inProgress: p.inflight, windows: p.windows, heads: p.heads,
		sightings: p.sightings, pinned: p.pinned, recorded: p.recorded, rowChecks: p.rowChecks, versions: p.versions,
		polled: p.polled, uptime: s.Uptime, requests: p.requests,
	}
}

// evaluateClocks finds out the time, and completes the inputs with it.
func (p *Decider) evaluateClocks(s Observation, in *Inputs, actions *Actions) {
	for id := range p.clocks.voters {
		if !slices.Contains(s.Voters, id) {
			delete(p.clocks.voters, id)
		}
	}
	own := s.Now - s.Uptime.Milliseconds()
	for id, peer := range p.peers {
		if peer.heardAt != 0 {
			peer.clock = own + peer.Status.GetNowMs() - peer.heardAt
			peer.heardAt = 0
			p.peers[id] = peer
		}
		if peer.clock != 0 && slices.Contains(s.Voters, id) {
			p.clocks.voters[id] = peer.clock
		}
	}
	if again := p.clocks.evaluate(s.Voters, s.Uptime); again > 0 {
		actions.Wake = min(actions.Wake, again)
	}
	actions.Skew, actions.ClockLost = p.clocks.compare(own)
	for id, peer := range p.peers {
		peer.skew = p.clocks.skew(peer.clock)
		p.peers[id] = peer
	}
	if p.clocks.accepted != 0 {
		in.Now = p.clocks.accepted + s.Uptime.Milliseconds()
		in.steadyAt = p.clocks.accepted + (p.clocks.since + jumpPause).Milliseconds()
	}
	in.ClockTrusted = p.clocks.agreed && !clocksUnset(in.State, in.Now)
	if in.ClockTrusted {
		actions.Time = in.Now
	}
}

// Idle reports whether nothing is in progress.
func (p *Decider) Idle() bool { return len(p.inflight) == 0 }

// Finish records that an action has ended. If ok is false, it is retried after a backoff.
func (p *Decider) Finish(key string, uptime time.Duration, ok bool) {
	delete(p.inflight, key)
	if history, isRequest := p.requests[key]; isRequest {
		history.finish(uptime, ok)
		p.requests[key] = history
	}
	if !ok {
		p.backoffUntil[key] = uptime + retryBackoff
	}
}

// Executed records that the state machine executed a proposal.
func (p *Decider) Executed(payload *pb.Payload) {
	poll := payload.GetObservePoll()
	if poll == nil {
		return
	}
	branch := poll.GetBranch()
	known, ok := p.polls[branch]
	if ok { // else it began under earlier settings
		p.polled.add(poll)
	}
	isPinned := len(p.pinned[branch]) > 0 // then the generation may be an earlier one
	if !ok || known.NextPoll != poll.GetNextPollMs() || (known.Generation != poll.GetGeneration() && !isPinned) {
		return
	}
	if len(poll.GetEnvironments()) == 0 {
		delete(p.polls, branch)
	}
	for _, environment := range poll.GetEnvironments() {
		p.recorded[branch][environment] = true
	}
}

// Answered records a node's response.
func (p *Decider) Answered(q Question, a Answer) { p.responses[q] = a }

// Heard records a member's status, or a failed call if that is nil. at is this node's time, in Unix milliseconds.
func (p *Decider) Heard(id string, status *pb.GetNodeStatusResponse, at int64) {
	peer := p.peers[id]
	if status == nil {
		peer.failedCalls++
	} else {
		peer = Peer{SilentMs: peer.SilentMs, Status: status, heardAt: at}
	}
	p.peers[id] = peer
}

// Polled records a poll and its candidates. A successful poll replaces all earlier candidates of its branch.
func (p *Decider) Polled(poll Poll, found []*Candidate) {
	p.polls[poll.Branch] = poll
	p.recorded[poll.Branch] = map[string]bool{}
	delete(p.fetching, poll.Branch)
	if poll.Code == "" {
		p.heads[poll.Branch] = poll.Head
		for environment, c := range p.candidates {
			if c.Branch == poll.Branch {
				delete(p.candidates, environment)
			}
		}
	}
	p.Found(found)
}

// Pin records the result of Pipelines.Pinned for a branch. Call it together with Polled.
func (p *Decider) Pin(branch string, polls map[string]Poll) { p.pinned[branch] = polls }

// Found records candidates of a poll that has not ended yet, or whose background work has ended since.
func (p *Decider) Found(found []*Candidate) {
	for _, c := range found {
		p.candidates[c.Environment] = c
		if c.Commit == p.fetching[c.Branch] {
			delete(p.fetching, c.Branch)
		}
	}
}

// SettingsChanged forgets the results of polls, because they may be different with the new limits, branches or
// policies. The polls that begin now find again whatever was not recorded yet.
func (p *Decider) SettingsChanged() {
	clear(p.polls)
	clear(p.polled)
	clear(p.heads)
	clear(p.sightings)
	clear(p.pinned)
	clear(p.fetching)
	clear(p.candidates)
}

// Faulty reports whether the state machine refused a version because of its files. Another attempt would then
// fail too.
func Faulty(refusal *fsm.Refusal) bool {
	return refusal.Class == fsm.ClassExhausted || refusal.Class == fsm.ClassInvalid
}

// Refused records that a version was refused because it fails its checks.
func (p *Decider) Refused(c *Candidate, refusal *fsm.Refusal) {
	p.candidates[c.Environment] = c.refusedFor(refusal)
}
