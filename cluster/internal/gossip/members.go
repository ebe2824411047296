package gossip

import (
	"slices"
	"strings"
	"time"
)

// If a node vanishes and comes back at another address, memberlist needs about 40 s to use the new address. The node
// itself reports its address at once, so this file remembers those reports.

// moveExpiry is how long such a report counts. The node repeats it about every 30 s.
const moveExpiry = time.Minute

// movedMember is the description that a node sent of itself, with the time.
type movedMember struct {
	Member
	at time.Time
}

// All returns the members, sorted by id.
func (g *Members) All() []Member {
	g.mu.Lock()
	out := make([]Member, 0, len(g.members))
	for _, m := range g.members {
		out = append(out, m)
	}
	g.mu.Unlock()
	for i, m := range out {
		out[i] = g.currentAddress(m)
	}
	slices.SortFunc(out, func(a, b Member) int { return strings.Compare(a.ID, b.ID) })
	return out
}

// Get returns a member; ok is false if gossip does not know it.
func (g *Members) Get(id string) (m Member, ok bool) {
	g.mu.Lock()
	m, ok = g.members[id]
	g.mu.Unlock()
	return g.currentAddress(m), ok
}

// Forget drops a member, unless it is alive.
func (g *Members) Forget(id string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.members[id].Status != MemberAlive {
		delete(g.members, id)
		delete(g.moved, id)
	}
}

// currentAddress returns a member with the addresses that it reports, if the node has proved that it listens there. Others
// could report the same, such as a copy of the node.
func (g *Members) currentAddress(m Member) Member {
	g.mu.Lock()
	moved, ok := g.moved[m.ID]
	g.mu.Unlock()
	// Release the lock first, because ListensAt may wait for a disk, and memberlist's callbacks wait for the lock.
	if ok && time.Since(moved.at) < moveExpiry && g.cfg.ListensAt(m.ID, moved.GRPC) {
		return moved.Member
	}
	return m
}

// nextDelegate returns the delegate of a memberlist that replaces any earlier one.
func (g *Members) nextDelegate() delegate {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.generation++
	return delegate{g: g, generation: g.generation}
}

// put records a member as memberlist describes it, unless that memberlist has been replaced. Its suspicion timers outlive
// it, and would mark a peer as failed for good: the new list has that peer as alive, and so reports no change.
func (g *Members) put(generation int, m Member) {
	g.mu.Lock()
	if generation != g.generation {
		g.mu.Unlock()
		return
	}
	g.members[m.ID] = m
	if moved, ok := g.moved[m.ID]; ok && moved.Gossip == m.Gossip {
		delete(g.moved, m.ID)
	}
	g.mu.Unlock()
	g.cfg.Changed()
}

// move records that a member reports another address than the one in memberlist.
func (g *Members) move(m Member) {
	g.mu.Lock()
	g.moved[m.ID] = movedMember{m, time.Now()}
	g.mu.Unlock()
	g.cfg.Changed()
}
