package failover

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// firstProbePause doubles with each inconclusive probe. The kernel closes the sockets of a process one by one, so the
	// first probe may still reach the listener, and is then reset.
	firstProbePause = time.Millisecond
	// stragglerShare divides the timeout to give the time that a majority waits for the remaining voters. Voters that see
	// the same confirmations choose the same candidate.
	stragglerShare = 10
)

// Coordinator runs fast failover on one node. It is safe for concurrent use.
type Coordinator struct {
	self     string
	group    Group
	timeout  time.Duration
	log      *slog.Logger
	detector *detector

	elections atomic.Uint64
	replaced  atomic.Pointer[Leader]

	mu sync.Mutex
	// endorsed is the candidate that this node endorsed to replace the leader of endorsedTerm. It need not survive a
	// restart: raft stores the vote itself, and a second candidate only costs time.
	endorsed     string
	endorsedTerm uint64
}

// New returns the coordinator of the node self. An attempt ends after timeout, when raft's own heartbeat timeout is due.
func New(self string, group Group, timeout time.Duration, log *slog.Logger) *Coordinator {
	return &Coordinator{self: self, group: group, timeout: timeout, log: log, detector: newDetector()}
}

// Connected records an inbound raft connection from a process. Call the result when raft has closed the connection, and
// so has handled all its requests.
func (c *Coordinator) Connected(process string) (closed func()) {
	c.detector.opened(process)
	return sync.OnceFunc(func() { c.detector.closed(process) })
}

// Elections returns the number of elections that this node has started by the fast path.
func (c *Coordinator) Elections() uint64 { return c.elections.Load() }

// Replaced returns the leader against which this node last started an election, or the zero value.
func (c *Coordinator) Replaced() Leader {
	if leader := c.replaced.Load(); leader != nil {
		return *leader
	}
	return Leader{}
}

// Run reacts to closed connections until the context ends.
func (c *Coordinator) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-c.detector.disconnected:
			c.attempt(ctx)
		}
	}
}

func (c *Coordinator) attempt(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	var requests sync.WaitGroup
	defer requests.Wait()
	defer cancel()

	view, ok := c.group.View()
	if !ok || !c.detect(ctx, view.Leader) {
		return
	}
	view, ok = c.viewAfterLoss(view.Leader) // the log has its final length only now
	if !ok {
		return
	}
	self := Candidate{ID: c.self, Log: view.Log}
	confirmed := c.gatherConfirmations(ctx, &requests, view)
	if !isMajority(len(confirmed)+1, view) {
		c.log.Debug("no majority confirms that the leader has exited", "leader", view.Leader.ID, "term", view.Leader.Term)
		return
	}
	if slices.ContainsFunc(confirmed, func(other Candidate) bool { return outranks(other, self) }) {
		return // that voter has made the same observation, and campaigns
	}
	if !c.Endorse(view.Leader, self) || !c.gatherEndorsements(ctx, &requests, view, confirmed) {
		return
	}
	c.campaign(ctx, view.Leader)
}

// detect reports whether the leader's process has exited.
func (c *Coordinator) detect(ctx context.Context, leader Leader) bool {
	for pause := firstProbePause; !c.detector.connected(leader.Process); pause *= 2 {
		switch c.group.Probe(ctx, leader) {
		case Alive:
			return false
		case Exited:
			return c.detector.declareLost(leader)
		case Unknown:
		}
		if !clock.Sleep(ctx, pause) || !c.follows(leader) {
			return false
		}
	}
	return false
}

func (c *Coordinator) follows(leader Leader) bool {
	view, ok := c.group.View()
	return ok && view.Leader == leader
}

// viewAfterLoss returns the view if this node still follows the leader, and has found it lost.
func (c *Coordinator) viewAfterLoss(leader Leader) (View, bool) {
	view, ok := c.group.View()
	lost, _ := c.detector.isLost(leader)
	return view, ok && view.Leader == leader && lost
}

// gatherConfirmations returns the other voters that confirm the loss.
func (c *Coordinator) gatherConfirmations(ctx context.Context, requests *sync.WaitGroup, view View) []Candidate {
	others := slices.DeleteFunc(slices.Clone(view.Voters), func(id string) bool { return id == c.self || id == view.Leader.ID })
	responses := make(chan *Candidate, len(others))
	for _, id := range others {
		requests.Go(func() {
			if log, ok := c.group.Confirm(ctx, id, view.Leader); ok {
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
			stragglers = time.After(c.timeout / stragglerShare)
		}
	}
	return confirmed
}

// gatherEndorsements reports whether a majority endorses this node, which has endorsed itself.
func (c *Coordinator) gatherEndorsements(ctx context.Context, requests *sync.WaitGroup, view View, voters []Candidate) bool {
	responses := make(chan bool, len(voters))
	for _, voter := range voters {
		requests.Go(func() { responses <- c.group.Endorse(ctx, voter.ID, view.Leader, Candidate{ID: c.self, Log: view.Log}) })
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

func (c *Coordinator) campaign(ctx context.Context, leader Leader) {
	started := c.group.Campaign(ctx, func() bool {
		_, unchanged := c.viewAfterLoss(leader)
		if unchanged {
			c.replaced.Store(&leader) // before the election, whose winner reads it
		}
		return unchanged
	})
	if started {
		c.elections.Add(1)
		c.log.Info("the leader's process has exited: starting an election", "leader", leader.ID, "term", leader.Term)
	}
}

// Confirm reports whether this node has found the leader lost, and returns the end of its log. The caller may have noticed
// the loss a moment earlier, so Confirm waits for this node's own verdict until the context ends.
func (c *Coordinator) Confirm(ctx context.Context, leader Leader) (Position, bool) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	for c.follows(leader) {
		lost, changed := c.detector.isLost(leader)
		if lost {
			view, ok := c.viewAfterLoss(leader)
			return view.Log, ok
		}
		select {
		case <-ctx.Done():
			return Position{}, false
		case <-changed:
		}
	}
	return Position{}, false
}

// Endorse reports whether this node endorses a candidate as the successor of a lost leader.
func (c *Coordinator) Endorse(leader Leader, candidate Candidate) bool {
	view, ok := c.viewAfterLoss(leader)
	if !ok || !slices.Contains(view.Voters, candidate.ID) || candidate.Log.compare(view.Log) < 0 {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if leader.Term > c.endorsedTerm {
		c.endorsed, c.endorsedTerm = candidate.ID, leader.Term
	}
	return c.endorsedTerm == leader.Term && c.endorsed == candidate.ID
}

func isMajority(count int, view View) bool { return 2*count > len(view.Voters) }

// outranks prefers the more complete log, and then the smaller id.
func outranks(a, b Candidate) bool {
	if order := a.Log.compare(b.Log); order != 0 {
		return order > 0
	}
	return a.ID < b.ID
}
