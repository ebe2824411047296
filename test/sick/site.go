//go:build linux

package sick

import (
	"context"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/cell"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	ethernetMTU = 1500
	// reactionTime is the time from the beginning of a fault to the operator's first command.
	reactionTime = 5 * time.Second
)

// Site is the cluster of one case, with a host for each node.
type Site struct {
	*harness.Cluster
	// Sound are the nodes without a fault, once Inject has chosen the others.
	Sound []*harness.Node

	t           testing.TB
	played      Case
	network     *cell.Network
	nameServers []int
	// database is a connection string, or empty if the case needs none.
	database string
	// operator has the credentials of the operator's commands.
	operator harness.Credentials

	// firstLeader led when the faults began.
	firstLeader *harness.Node
	began       time.Time
	sick        []sickNode
	rules       []cell.Rule
	killed      []*harness.Node
	repairs     []func()
}

type sickNode struct {
	*harness.Node
	fault
}

// NewSite prepares the nodes of a case, without starting them. If substitute is not nil, they run the command that it
// returns instead of honua.
func NewSite(t testing.TB, c Case, substitute func(*Site, *harness.Node) *exec.Cmd) *Site {
	s := &Site{t: t, played: c}
	options := harness.Options{Nodes: c.voters(), Host: cell.Host, Secure: true, Idle: true}
	options.Launch = func(n *harness.Node, command *exec.Cmd) *exec.Cmd {
		if substitute != nil {
			command = substitute(s, n)
		}
		return s.network.Command(s.hostOf(n), command)
	}
	if c.Has(needsDNS) {
		options.Adjust = advertiseName
		for i := range nameServerCount {
			s.nameServers = append(s.nameServers, c.voters()+i)
		}
	}
	var err error
	s.network, err = cell.NewNetwork(t.Context(), c.voters()+len(s.nameServers), ethernetMTU, 1)
	s.must(err)
	t.Cleanup(s.network.Close)
	s.network.ExemptHub()
	if c.Has(needsDatabase) {
		s.startDatabase()
	}
	s.Cluster = harness.Start(t, options)
	s.operator = s.Admin()
	if c.Has(needsSmallDisk) {
		s.mountDisks()
	}
	if c.Has(needsDNS) {
		s.startNameServers()
	}
	return s
}

// Inject chooses the sick nodes, and begins their faults.
func (s *Site) Inject(leader *harness.Node) {
	s.firstLeader = leader
	s.began = time.Now()
	candidates := append(s.Others(leader), leader)
	if s.played.Role == Leader && !s.played.Has(leaderLink) {
		slices.Reverse(candidates)
	}
	for i, f := range s.played.faults() {
		s.sick = append(s.sick, sickNode{candidates[i], f})
		f.inject(s, s.hostOf(candidates[i]))
	}
	s.Sound = candidates[len(s.sick):]
}

// AwaitOperator returns when the faults have lasted for the operator's reaction time.
func (s *Site) AwaitOperator() { harness.Pause(s.t.Context(), reactionTime-time.Since(s.began)) }

func (s *Site) drop(rules []cell.Rule) {
	s.rules = append(s.rules, rules...)
	s.must(s.network.Drop(s.t.Context(), s.rules))
}

func (s *Site) onHeal(repair func()) { s.repairs = append(s.repairs, repair) }

// heal ends all faults. It restarts only the nodes that a fault has killed.
func (s *Site) heal() {
	s.must(s.network.Drop(s.t.Context(), nil))
	for _, repair := range s.repairs {
		repair()
	}
	for _, n := range s.killed {
		n.Start()
	}
	s.rules = nil
	s.repairs = nil
	s.killed = nil
	s.sick = nil
}

func (s *Site) hostOf(n *harness.Node) int { return slices.Index(s.Nodes, n) }

// peersOf returns the hosts of all other nodes.
func (s *Site) peersOf(host int) (peers []int) {
	for i := range s.Nodes {
		if i != host {
			peers = append(peers, i)
		}
	}
	return peers
}

// background runs a task until stop is called, or the scenario ends. Its error fails the scenario.
func (s *Site) background(task func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := task(ctx); err != nil {
			s.t.Error(err)
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	s.t.Cleanup(stop)
	return stop
}

func (s *Site) must(err error) {
	if err != nil {
		s.t.Fatal(err)
	}
}
