package cluster

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// contacts has what this node, as the leader, knows about its followers from
// their answers. Raft does not make this available.
type contacts struct {
	mu    sync.Mutex
	peers map[raft.ServerID]*contact
	// advances counts the answers that showed a longer log than before or a write in progress, and the
	// parts of snapshots that were sent.
	advances uint64
}

type contact struct {
	// at is the time of the last answer, lastLog the log it told of.
	at      time.Time
	lastLog uint64
	// matched is a request without entries that continues the last accepted one. The follower has the leader's log up to
	// its PrevLogEntry, and was told of the commits up to its LeaderCommitIndex.
	matched raft.AppendEntriesRequest
	// accepted is when the newest request was sent that reset the follower's election timer.
	accepted time.Time
	// outranked is the time of the last answer with a later term, and laterTerm that term.
	outranked time.Time
	laterTerm uint64
	// asked is when a heartbeat last began or ended, inFlight how many are unanswered.
	asked    time.Time
	inFlight int
	// admissionAt is when it last asked to be admitted.
	admissionAt time.Time
}

func newContacts() *contacts { return &contacts{peers: map[raft.ServerID]*contact{}} }

func (c *contacts) get(id raft.ServerID) contact {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.peers[id]; p != nil {
		return *p
	}
	return contact{}
}

func (c *contacts) change(id raft.ServerID, change func(*contact)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.peers[id]
	if p == nil {
		p = &contact{}
		c.peers[id] = p
	}
	change(p)
}

func (c *contacts) ask(id raft.ServerID) {
	c.change(id, func(p *contact) { p.asked, p.inFlight = time.Now(), p.inFlight+1 })
}

func (c *contacts) unanswered(id raft.ServerID) {
	c.change(id, func(p *contact) { p.asked, p.inFlight = time.Now(), max(0, p.inFlight-1) })
}

func (c *contacts) answered(id raft.ServerID, lastLog uint64) {
	c.change(id, func(p *contact) {
		if lastLog > p.lastLog {
			c.advances++
		}
		p.at, p.lastLog = time.Now(), lastLog
	})
}

func (c *contacts) accepted(id raft.ServerID, sent time.Time) {
	c.change(id, func(p *contact) { p.accepted = sent })
}

func (c *contacts) outranks(id raft.ServerID, term uint64) {
	c.change(id, func(p *contact) {
		p.outranked = time.Now()
		p.laterTerm = term
	})
}

func (c *contacts) admitted(id raft.ServerID) {
	c.change(id, func(p *contact) { p.admissionAt = time.Now() })
}

func (c *contacts) forget(id raft.ServerID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.peers, id)
}

// advance notes that a peer is getting what it lacks.
func (c *contacts) advance() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.advances++
}

// progress changes whenever a peer catches up by something.
func (c *contacts) progress() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.advances
}
