package client

import (
	"fmt"
	"testing"
	"time"
)

func namedPool(addresses ...string) *pool {
	return newPool(addresses, func(address string) *endpoint { return &endpoint{address: address} })
}

func (p *pool) picks(t *testing.T, at time.Time, address string, fresh bool) *endpoint {
	t.Helper()
	nodes, isFresh := p.candidates(at)
	node := nodes[0]
	if node.address != address || isFresh != fresh {
		t.Errorf("it picks %s, fresh %v; not %s, %v", node.address, isFresh, address, fresh)
	}
	return node
}

// The pool chooses the node that answered last, or the next one that is not avoided. If all are avoided, it chooses the
// one whose time ends first.
func TestPoolChooses(t *testing.T) {
	now := time.Unix(1000, 0)
	p := namedPool("a", "b", "c")
	a := p.picks(t, now, "a", true)
	p.avoid(a, now.Add(time.Second))
	b := p.picks(t, now, "b", true)
	p.avoid(b, now.Add(3*time.Second))
	c := p.picks(t, now, "c", true)
	p.avoid(c, now.Add(2*time.Second))
	p.picks(t, now, "a", false)
	p.picks(t, now.Add(time.Second-1), "a", false)
	p.picks(t, now.Add(time.Second), "a", true)
	p.avoid(a, now.Add(4*time.Second))
	p.picks(t, now, "c", false)
	p.prefer(b)
	p.picks(t, now, "b", true)
	p.avoid(b, now.Add(time.Minute))
	p.picks(t, now.Add(2*time.Second), "c", true) // c follows b
}

// The leader that an answer names is called next, unless it has just failed. The number of added addresses is limited.
func TestPoolFollowsHints(t *testing.T) {
	now := time.Unix(1000, 0)
	p := namedPool("a", "b")
	p.hint("b", now)
	b := p.picks(t, now, "b", true)
	p.avoid(b, now.Add(time.Second))
	p.hint("b", now)
	a := p.picks(t, now, "a", true)
	p.prefer(a)
	p.hint("b", now)
	p.picks(t, now, "a", true)
	p.hint("b", now.Add(time.Second))
	p.picks(t, now.Add(time.Second), "b", true)
	for i := range maxHinted {
		p.hint(fmt.Sprint("new", i), now)
		p.picks(t, now, fmt.Sprint("new", i), true)
	}
	p.hint("one more", now)
	p.picks(t, now, fmt.Sprint("new", maxHinted-1), true)
}

// The pause between two attempts can outlast the time for which a node is avoided.
func TestPoolMovesOnAfterARefusal(t *testing.T) {
	p := newPool([]string{"a", "b", "c"}, func(address string) *endpoint { return &endpoint{address: address} })
	now := time.Now()
	for _, address := range []string{"a", "b", "c", "a"} {
		p.avoid(p.picks(t, now, address, true), now.Add(avoidUnhelpful))
		now = now.Add(time.Second)
	}
}
