package failover

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// firstProbeBackoff doubles with each inconclusive probe. The kernel closes the sockets of a process one by one, so the
	// first probe may still reach the listener, and is then reset.
	firstProbeBackoff = time.Millisecond
	// stragglerShare divides the timeout to give the time that a majority waits for the remaining voters. Voters that see
	// the same confirmations choose the same candidate.
	stragglerShare = 10
)

// Config configures a Coordinator. All fields are required.
type Config struct {
	// Self is the id of this node.
	Self  string
	Group Group
	// Timeout limits one attempt to start an election.
	Timeout time.Duration
	// Silence is the time without a message after which the leader counts as lost.
	Silence time.Duration
	// Paused returns for how long this process has not run since a time.
	Paused func(since time.Time) time.Duration
	// Unreachable reports whether this node cannot exchange calls or entries with the leader of a term.
	Unreachable func(term uint64) bool
	HoldDown    HoldDown
	Logger      *slog.Logger
}

// Coordinator runs fast failover on one node. It is safe for concurrent use.
type Coordinator struct {
	cfg      Config
	detector *detector
	silence  silence
	freeze   logFreeze

	elections atomic.Uint64
	replaced  atomic.Pointer[Leader]
	// deposed is the term of the last unreachable leader against which this node started an election.
	deposed atomic.Uint64

	mu sync.Mutex
	// endorsed is the candidate that this node endorsed to replace the leader of endorsedTerm. It need not survive a
	// restart: raft stores the vote itself, and a second candidate only costs time.
	endorsed     string
	endorsedTerm uint64
}

// New returns the coordinator of one node.
func New(cfg Config) *Coordinator {
	return &Coordinator{
		cfg: cfg, detector: newDetector(), silence: silence{paused: cfg.Paused},
		freeze: logFreeze{duration: 2 * cfg.Silence}, // each voter makes an attempt in that time
	}
}

// Heard records a message from the leader of a term.
func (c *Coordinator) Heard(term uint64) {
	c.silence.heard(term)
	c.mu.Lock()
	defer c.mu.Unlock()
	if term == c.endorsedTerm { // the leader is back, and the next loss may need another candidate
		c.endorsedTerm = 0
	}
}

// LastHeard returns the time of the newest message from the leader of one of the last two terms, or the zero time.
func (c *Coordinator) LastHeard(term uint64) time.Time { return c.silence.lastHeard(term) }

// RefusesEntries reports whether this node must accept no entries from the leader of a term, because it is replacing it.
func (c *Coordinator) RefusesEntries(term uint64) bool { return c.freeze.active(term) }

// Observed reports whether this node's own observations support a loss.
func (c *Coordinator) Observed(loss Loss) bool {
	exited, _ := c.detector.isLost(loss.Leader)
	silent := loss.Silent && c.untilSilent(loss.Leader) <= 0
	unreachable := loss.Unreachable && c.cfg.Unreachable(loss.Term)
	return exited || silent || unreachable
}

// untilSilent returns the time after which a leader is silent, unless it sends a message.
func (c *Coordinator) untilSilent(leader Leader) time.Duration {
	return c.cfg.Silence - c.silence.length(leader.Term)
}

// Connected records an inbound raft connection from a process. Call the result when raft has closed the connection, and
// so has handled all its requests.
func (c *Coordinator) Connected(process string) (closed func()) {
	c.detector.opened(process)
	return sync.OnceFunc(func() { c.detector.closed(process) })
}

// Elections returns the number of elections that this node has started because the leader had exited.
func (c *Coordinator) Elections() uint64 { return c.elections.Load() }

// Replaced returns the exited leader against which this node last started an election, or the zero value.
func (c *Coordinator) Replaced() Leader {
	if leader := c.replaced.Load(); leader != nil {
		return *leader
	}
	return Leader{}
}

// Deposed reports whether this node started an election because the leader of a term was unreachable.
func (c *Coordinator) Deposed(term uint64) bool { return c.deposed.Load() == term }

// Run reacts to closed connections, silence and failing links until the context ends.
func (c *Coordinator) Run(ctx context.Context) error {
	for {
		wait := c.cfg.Silence
		if view, ok := c.cfg.Group.View(); ok {
			if c.cfg.Unreachable(view.Leader.Term) && !c.cfg.HoldDown.Active(time.Now()) {
				c.attempt(ctx, Loss{Leader: view.Leader, Unreachable: true})
			}
			wait = c.untilSilent(view.Leader)
			if wait <= 0 {
				c.attempt(ctx, Loss{Leader: view.Leader, Silent: true})
				wait = c.cfg.Timeout / stragglerShare // the other voters may notice the silence later
			}
			if c.freeze.active(view.Leader.Term) {
				wait = c.cfg.Timeout / stragglerShare
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(wait):
		case <-c.detector.disconnected:
			if view, ok := c.cfg.Group.View(); ok && c.detect(ctx, view.Leader) {
				c.attempt(ctx, Loss{Leader: view.Leader})
			}
		}
	}
}

// attempt starts an election if a majority confirms the loss, and this node is the best candidate.
func (c *Coordinator) attempt(ctx context.Context, loss Loss) {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Timeout)
	var requests sync.WaitGroup
	defer requests.Wait()
	defer cancel()

	view, ok := c.viewAfterLoss(loss) // the log has its final length only now
	if !ok {
		return
	}
	self := Candidate{ID: c.cfg.Self, Log: view.Log}
	confirmed := c.gatherConfirmations(ctx, &requests, loss, view)
	if !isMajority(len(confirmed)+1, view) {
		c.cfg.Logger.Debug("no majority confirms the loss of the leader", "leader", view.Leader.ID, "term", view.Leader.Term)
		return
	}
	if loss.Unreachable && c.freeze.begin(loss.Term) {
		return // the next attempt compares logs that have stopped growing
	}
	if slices.ContainsFunc(confirmed, func(other Candidate) bool { return outranks(other, self) }) {
		return // that voter has made the same observation, and campaigns
	}
	if !c.Endorse(loss, self) || !c.gatherEndorsements(ctx, &requests, loss, view, confirmed) {
		return
	}
	c.campaign(ctx, loss)
}

// detect reports whether the leader's process has exited.
func (c *Coordinator) detect(ctx context.Context, leader Leader) bool {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Timeout)
	defer cancel()
	pauses := backoff.ExponentialBackOff{InitialInterval: firstProbeBackoff, Multiplier: 2, MaxInterval: c.cfg.Timeout}
	for !c.detector.connected(leader.Process) {
		switch c.cfg.Group.Probe(ctx, leader) {
		case Alive:
			return false
		case Exited:
			return c.detector.declareLost(leader)
		case Unknown:
		}
		if !clock.Sleep(ctx, pauses.NextBackOff()) || !c.follows(leader) {
			return false
		}
	}
	return false
}

func (c *Coordinator) follows(leader Leader) bool {
	view, ok := c.cfg.Group.View()
	return ok && view.Leader == leader
}

// viewAfterLoss returns the view if this node still follows the leader, and has found it lost.
func (c *Coordinator) viewAfterLoss(loss Loss) (View, bool) {
	if !c.Observed(loss) {
		return View{}, false
	}
	view, ok := c.cfg.Group.View()
	return view, ok && view.Leader == loss.Leader
}

// gatherConfirmations returns the other voters that confirm the loss.
func (c *Coordinator) gatherConfirmations(ctx context.Context, requests *sync.WaitGroup, loss Loss, view View) []Candidate {
	others := slices.DeleteFunc(slices.Clone(view.Voters), func(id string) bool { return id == c.cfg.Self || id == view.Leader.ID })
	responses := make(chan *Candidate, len(others))
	for _, id := range others {
		requests.Go(func() {
			if log, ok := c.cfg.Group.Confirm(ctx, id, loss); ok {
				responses <- &Candidate{ID: id, Log: log}
			} else {
				responses <- nil
			}
		})
	}
	var confirmed []Candidate
	var stragglers <-chan time.Time
	for range others {
		select {
		case <-stragglers:
			return confirmed
		case voter := <-responses:
			if voter != nil {
				confirmed = append(confirmed, *voter)
			}
		}
		if stragglers == nil && isMajority(len(confirmed)+1, view) {
			stragglers = time.After(c.cfg.Timeout / stragglerShare)
		}
	}
	return confirmed
}

// gatherEndorsements reports whether a majority endorses this node, which has endorsed itself.
func (c *Coordinator) gatherEndorsements(ctx context.Context, requests *sync.WaitGroup, loss Loss, view View, voters []Candidate) bool {
	responses := make(chan bool, len(voters))
	for _, voter := range voters {
		requests.Go(func() {
			responses <- c.cfg.Group.Endorse(ctx, voter.ID, loss, Candidate{ID: c.cfg.Self, Log: view.Log})
		})
	}
	endorsements := 1
	for range voters {
		if <-responses {
			endorsements++
		}
		if isMajority(endorsements, view) {
			return true
		}
	}
	return false
}

func (c *Coordinator) campaign(ctx context.Context, loss Loss) {
	started := c.cfg.Group.Campaign(ctx, func() bool {
		_, unchanged := c.viewAfterLoss(loss)
		switch { // before the election, whose winner reads these
		case !unchanged, loss.Silent:
		case loss.Unreachable:
			c.deposed.Store(loss.Term)
		default:
			c.replaced.Store(&loss.Leader)
		}
		return unchanged
	})
	switch {
	case !started:
	case loss.Unreachable:
		c.cfg.HoldDown.Begin(time.Now())
		c.cfg.Logger.Warn("a majority cannot exchange calls or entries with the leader: starting an election", "leader", loss.ID, "term", loss.Term)
	case loss.Silent:
		c.cfg.Logger.Info("a majority has heard nothing from the leader: starting an election", "leader", loss.ID, "term", loss.Term)
	default:
		c.elections.Add(1)
		c.cfg.Logger.Info("the leader's process has exited: starting an election", "leader", loss.ID, "term", loss.Term)
	}
}

// Confirm reports whether this node has observed a loss, and returns the end of its log. The caller may have noticed
// the loss a moment earlier, so Confirm waits for this node's own verdict until the context ends.
func (c *Coordinator) Confirm(ctx context.Context, loss Loss) (Position, bool) {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Timeout)
	defer cancel()
	for c.follows(loss.Leader) {
		_, exited := c.detector.isLost(loss.Leader)
		if view, ok := c.viewAfterLoss(loss); ok {
			if loss.Unreachable {
				c.freeze.begin(loss.Term)
			}
			if loss.Unreachable && c.cfg.HoldDown.Active(time.Now()) {
				return Position{}, true // this node will not campaign, so it must outrank nobody
			}
			return view.Log, true
		}
		var silent <-chan time.Time
		if loss.Silent {
			silent = time.After(c.untilSilent(loss.Leader))
		}
		select {
		case <-ctx.Done():
			return Position{}, false
		case <-exited:
		case <-silent:
		}
	}
	return Position{}, false
}

// Endorse reports whether this node endorses a candidate as the successor of a lost leader.
func (c *Coordinator) Endorse(loss Loss, candidate Candidate) bool {
	view, ok := c.viewAfterLoss(loss)
	if !ok || !slices.Contains(view.Voters, candidate.ID) || candidate.Log.Compare(view.Log) < 0 {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if loss.Term > c.endorsedTerm {
		c.endorsed = candidate.ID
		c.endorsedTerm = loss.Term
	}
	return c.endorsedTerm == loss.Term && c.endorsed == candidate.ID
}

func isMajority(count int, view View) bool { return 2*count > len(view.Voters) }

// outranks prefers the more complete log, and then the smaller id.
func outranks(a, b Candidate) bool {
	if order := a.Log.Compare(b.Log); order != 0 {
		return order > 0
	}
	return a.ID < b.ID
}
