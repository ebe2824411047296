//go:build unix

package harness

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/clockshift"
)

// Clocks lets a test make the wall clocks of nodes wrong, including those of their child processes.
type Clocks struct {
	t      testing.TB
	byNode map[string]*clockshift.Clock
}

// NewClocks returns a set of clocks without nodes.
func NewClocks(t testing.TB) *Clocks { return &Clocks{t: t, byNode: map[string]*clockshift.Clock{}} }

// Give gives a node a clock of its own, from its next start on. It can be used as Options.Adjust.
func (c *Clocks) Give(n *Node, _ Section) {
	c.t.Helper()
	c.byNode[n.ID] = clockshift.New(c.t, n.program)
	n.Use(c.Of(n).Program)
}

// Of returns the clock that a node was given.
func (c *Clocks) Of(n *Node) *clockshift.Clock { return c.byNode[n.ID] }

// Set makes the clocks of nodes wrong by an offset, whether they are running or not.
func (c *Clocks) Set(offset time.Duration, nodes ...*Node) {
	c.t.Helper()
	for _, n := range nodes {
		if err := c.Of(n).Set(offset); err != nil {
			c.t.Fatal(err)
		}
	}
}
