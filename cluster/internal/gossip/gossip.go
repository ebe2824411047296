// Package gossip finds the other nodes of a cluster. It only says which nodes are alive, and at which addresses. Raft's
// configuration decides who belongs to the cluster.
package gossip

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

var errNotStarted = errors.New("gossip has not started")

const (
	// reclaimTime lets a node come back under another address.
	reclaimTime = 10 * time.Second
	// gossipTimeout bounds one exchange with a peer.
	gossipTimeout = 1500 * time.Millisecond
	leaveTimeout  = 500 * time.Millisecond
	// RejoinInterval is how often missing peers are contacted, because memberlist forgets those that were away for long.
	RejoinInterval = 5 * time.Second
	resolveTimeout = 5 * time.Second
)

// Config configures gossip. Addresses are host:port.
type Config struct {
	// Self describes this node for the others. Its field Gossip is the address that they dial.
	Self Member
	// Bind is listened on.
	Bind string
	// Join are the gossip addresses of other nodes.
	Join []string
	// Known returns gossip addresses at which nodes of the cluster were last; optional.
	Known func() []string
	// Key encrypts gossip: 16, 24 or 32 bytes, or none.
	Key []byte
	// DataDirectory holds the keys once they were changed.
	DataDirectory string
	// Lookup returns the addresses of a name; nil uses the system's resolver.
	Lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	// Transport returns the gossip transport for an address. nil selects memberlist's own UDP and TCP.
	Transport func(address string) (memberlist.Transport, error)
	// Changed is called when the list of members changed. It must not block, and must not call back.
	Changed func()
	// ListensAt reports whether a node is known to listen at a gRPC address, because it called and proved to be that node.
	ListensAt func(id, grpc string) bool
	Logger    *slog.Logger
}

// Members is the list of the nodes that gossip knows, and this node's part in it. It is written by memberlist's callbacks,
// which run under memberlist's locks: they must not block, and must not call back.
type Members struct {
	cfg  Config
	log  *slog.Logger
	list atomic.Pointer[memberlist.Memberlist]

	mu      sync.Mutex
	members map[string]Member
	self    meta
	meta    []byte // self, encoded
	// generation counts the memberlists. Each change of this node's address takes a new one.
	generation int
	// ours reports whether an id is a server's of this cluster; as long as that is not known, it is true for all.
	ours func(id string) bool
	// moved has the nodes that report another address than the one in memberlist, by id.
	moved map[string]movedMember
	// nameConflicts has the times at which nodes of another cluster were refused last, by id.
	nameConflicts map[string]time.Time
	// keys is nil where gossip is not encrypted.
	keys *keyring
	// mismatches has the seeds whose last response could not be decrypted.
	mismatches []string
}

// New reads the keys. Nothing is listened on yet.
func New(cfg Config) (*Members, error) {
	self := meta{
		ClusterName: cfg.Self.ClusterName, Incarnation: cfg.Self.Incarnation, Raft: cfg.Self.Raft,
		GRPC: cfg.Self.GRPC, HTTP: cfg.Self.HTTP, Gossip: cfg.Self.Gossip,
		Voter: cfg.Self.Voter, Version: cfg.Self.Version,
	}
	data, err := encodeMeta(self)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", failure.ErrConfig, err)
	}
	keys, err := openKeyring(cfg.DataDirectory, cfg.Key, cfg.Logger)
	if err != nil {
		return nil, err
	}
	return &Members{cfg: cfg, log: cfg.Logger, members: map[string]Member{}, moved: map[string]movedMember{}, nameConflicts: map[string]time.Time{}, self: self, meta: data, keys: keys}, nil
}

// Start opens the gossip port. It contacts no peer yet.
func (g *Members) Start(ctx context.Context) error {
	config, err := g.config(ctx)
	if err != nil {
		return err
	}
	list, err := memberlist.Create(config)
	if err != nil {
		return fmt.Errorf("starting gossip: %w", err)
	}
	g.list.Store(list)
	return nil
}

func (g *Members) config(ctx context.Context) (*memberlist.Config, error) {
	c := memberlist.DefaultLANConfig()
	c.Name = g.cfg.Self.ID
	c.Label = g.cfg.Self.ClusterName
	if g.keys != nil {
		c.Keyring = g.keys.ring
	}
	c.DeadNodeReclaimTime = reclaimTime
	c.TCPTimeout = gossipTimeout
	c.Logger = libraryLogger(g.log)
	c.MsgpackUseNewTimeFormat = true
	// Most messages are too small to be worth a compressor each. Compressed messages from peers are still read.
	c.EnableCompression = false
	// Without this, memberlist first resolves each name as a fully qualified one, and Kubernetes forwards such queries to
	// external DNS servers.
	c.DNSConfigPath = os.DevNull
	callbacks := g.nextDelegate()
	c.Delegate = callbacks
	c.Events = callbacks
	c.Alive = callbacks
	c.Conflict = callbacks
	var err error
	c.BindAddr, c.BindPort, err = splitAddress(g.cfg.Bind)
	if err != nil {
		return nil, err
	}
	if c.BindAddr == "" {
		c.BindAddr = "0.0.0.0"
	}
	host, port, err := splitAddress(g.cfg.Self.Gossip)
	if err != nil {
		return nil, err
	}
	c.AdvertiseAddr, err = g.resolve(ctx, host)
	if err != nil {
		// DNS may not know a new node yet, or may be down. Rejoin retries.
		c.AdvertiseAddr = provisional(ownAddresses()).String()
		g.log.Warn("this node's name does not resolve yet; advertising a local IP address", "host", host, "address", c.AdvertiseAddr, "error", err)
	}
	c.AdvertisePort = port
	c.Transport, err = g.cfg.Transport(g.cfg.Bind)
	return c, err
}

// Rejoin periodically exchanges member lists with peers, to find the nodes that this one is missing.
func (g *Members) Rejoin(ctx context.Context) error {
	ticker := time.NewTicker(RejoinInterval)
	defer ticker.Stop()
	var address, peers outage
	for {
		if err := g.correctAddress(ctx); address.begins(err) && ctx.Err() == nil {
			g.log.Warn("this node's address for gossip is not known", "error", err)
		}
		targets := g.rejoinTargets()
		if err := g.contact(ctx, targets); peers.begins(err) {
			g.log.Warn("no gossip peer is reachable yet", "seeds", targets, "error", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}

// outage remembers that the last attempt has failed, so that the log has one line for it and not one for each attempt.
type outage bool

// begins reports whether an attempt has failed, and the one before it has not.
func (t *outage) begins(err error) bool {
	before := *t
	*t = err != nil
	return bool(*t && !before)
}

// join exchanges member lists with a seed. To avoid delaying a shutdown, join returns as soon as ctx is done, even if
// the exchange is still running. memberlist cannot cancel an exchange, and a seed that is stopping or starting can
// stall the exchange for up to twice gossipTimeout per IP address.
func (g *Members) join(ctx context.Context, seed string) error {
	done := make(chan error, 1)
	go func() {
		_, err := g.list.Load().Join([]string{seed})
		done <- err
	}()
	select {
	case err := <-done:
		g.recordKeyMismatch(seed, err)
		return err
	case <-ctx.Done():
		return nil
	}
}

// contact joins each of the seeds in turn. It returns an error only if every attempt fails.
func (g *Members) contact(ctx context.Context, seeds []string) error {
	var problems []error
	for _, seed := range seeds {
		if ctx.Err() != nil {
			return nil //nolint:nilerr // not reached; the next round tries again
		}
		if err := g.join(ctx, seed); err != nil {
			problems = append(problems, err)
		}
	}
	if len(problems) == len(seeds) {
		return errors.Join(problems...)
	}
	return nil
}

// rejoinTargets returns the addresses that Rejoin contacts. Until a node knows who is in its cluster, it cannot tell
// whether it missed the broadcast about a voter that it needs to bootstrap. So it also contacts the live seeds.
func (g *Members) rejoinTargets() []string {
	if len(g.known()) == 0 {
		return g.seeds()
	}
	return g.missing()
}

func (g *Members) known() []string {
	if g.cfg.Known == nil {
		return nil
	}
	return g.cfg.Known()
}

// seeds returns the addresses in Join and those of the known nodes, except this node's own.
func (g *Members) seeds() []string {
	seeds := slices.Concat(g.cfg.Join, g.known())
	slices.Sort(seeds)
	return slices.DeleteFunc(slices.Compact(seeds), func(seed string) bool { return seed == g.cfg.Self.Gossip })
}

// missing returns the seeds that are not live members.
func (g *Members) missing() []string {
	living := g.alive()
	return slices.DeleteFunc(g.seeds(), func(seed string) bool { return slices.Contains(living, seed) })
}

// alive returns the gossip addresses of the other members that are alive.
func (g *Members) alive() []string {
	var addresses []string
	for _, m := range g.All() {
		if m.ID != g.cfg.Self.ID && m.Status == MemberAlive {
			addresses = append(addresses, m.Gossip)
		}
	}
	return addresses
}

// JoinsNobody reports whether other members are alive, and none of them has an address in Join. It is false if names are in
// use, because several of them can lead to one node.
func (g *Members) JoinsNobody() bool {
	living := g.alive()
	for _, address := range slices.Concat(living, g.cfg.Join) {
		if _, err := netip.ParseAddrPort(address); err != nil {
			return false
		}
	}
	namesOthers := slices.ContainsFunc(g.cfg.Join, func(seed string) bool { return seed != g.cfg.Self.Gossip })
	return namesOthers && len(living) > 0 && !slices.ContainsFunc(living, func(address string) bool { return slices.Contains(g.cfg.Join, address) })
}

// clusterTag is the number of characters of the cluster's id that gossip carries, because there is little room.
const clusterTag = 8

// BelongTo sets the cluster of this node, which the others then learn. ours reports whether an id belongs to a server
// of this cluster. It returns true for all ids while that is not known.
func (g *Members) BelongTo(cluster string, ours func(id string) bool) {
	g.mu.Lock()
	g.self.Cluster = cluster[:min(len(cluster), clusterTag)]
	g.ours = ours
	if data, err := encodeMeta(g.self); err == nil {
		g.meta = data
	}
	g.mu.Unlock()
	if list := g.list.Load(); list != nil {
		if err := list.UpdateNode(leaveTimeout); err != nil {
			g.log.Debug("the cluster's id was not told", "error", err)
		}
	}
}

// hasNameConflict reports whether a member belongs to another cluster and has the id of a node of this one. Clusters that
// were made from one template have the same ids. Gossip knows one node for each id, and a node of another cluster would
// hide the one that belongs here.
func (g *Members) hasNameConflict(m Member) bool {
	g.mu.Lock()
	own := g.self.Cluster
	ours := g.ours
	g.mu.Unlock()
	if own == "" || m.Cluster == "" || m.Cluster == own || !ours(m.ID) {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.nameConflicts[m.ID] = time.Now()
	return true
}

// NameConflicts returns the ids of nodes of another cluster that were refused recently.
func (g *Members) NameConflicts() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	maps.DeleteFunc(g.nameConflicts, func(_ string, at time.Time) bool { return time.Since(at) > time.Minute })
	return slices.Sorted(maps.Keys(g.nameConflicts))
}

// Contact makes this node and the one at a gossip address know of each other.
func (g *Members) Contact(address string) error {
	list := g.list.Load()
	if list == nil {
		return errNotStarted
	}
	_, err := list.Join([]string{address})
	return err
}

// ChangeKeys makes one step of a rotation of this node's keys, or lists them.
func (g *Members) ChangeKeys(c KeyChange) (Keys, error) { return g.keys.change(c) }

// Stop tells the others that this node leaves, and ends.
func (g *Members) Stop() {
	list := g.list.Load()
	if list == nil {
		return
	}
	g.announceLeave(list)
	if err := list.Leave(leaveTimeout); err != nil {
		g.log.Debug("failed to leave gossip", "error", err)
	}
	if err := list.Shutdown(); err != nil {
		g.log.Warn("failed to shut down gossip", "error", err)
	}
}

func (g *Members) announceLeave(list *memberlist.Memberlist) {
	g.mu.Lock()
	g.self.Leaving = true
	if data, err := encodeMeta(g.self); err == nil {
		g.meta = data
	}
	g.mu.Unlock()
	if err := list.UpdateNode(leaveTimeout); err != nil {
		g.log.Debug("leaving was not told", "error", err)
	}
}

func splitAddress(address string) (string, int, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, err
	}
	number, err := strconv.Atoi(port)
	return host, number, err
}

// resolve returns the address that the others are told, because memberlist tells addresses and no names. If a name has
// several, it is one that this machine has.
func (g *Members) resolve(ctx context.Context, host string) (string, error) {
	if net.ParseIP(host) != nil {
		return host, nil
	}
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	lookup := g.cfg.Lookup
	if lookup == nil {
		lookup = func(ctx context.Context, host string) ([]netip.Addr, error) {
			return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		}
	}
	found, err := lookup(ctx, host)
	if err == nil && len(found) == 0 {
		err = fmt.Errorf("%s has no address", host)
	}
	if err != nil {
		return "", fmt.Errorf("resolving the gossip address: %w", err)
	}
	return preferred(found, ownAddresses()).String(), nil
}

// preferred returns the address to tell: one of this machine if there is one, and IPv4 before IPv6. A machine behind an
// address translation does not have the address at which the others reach it.
func preferred(found, own []netip.Addr) netip.Addr {
	rank := func(a netip.Addr) int {
		rank := 0
		if a.IsLoopback() || slices.Contains(own, a) {
			rank += 2
		}
		if a.Is4() {
			rank++
		}
		return rank
	}
	best := found[0].Unmap()
	for _, a := range found[1:] {
		a = a.Unmap()
		if rank(a) > rank(best) {
			best = a
		}
	}
	return best
}

// provisional returns the address to tell as long as the name of this node has none: one at which other machines may reach it.
func provisional(own []netip.Addr) netip.Addr {
	outside := slices.DeleteFunc(slices.Clone(own), func(a netip.Addr) bool { return a.IsLoopback() || a.IsLinkLocalUnicast() })
	if len(outside) == 0 {
		return netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	return preferred(outside, nil)
}

// ownAddresses returns the addresses of this machine.
func ownAddresses() []netip.Addr {
	var own []netip.Addr
	interfaces, err := net.InterfaceAddrs()
	if err != nil {
		return nil
	}
	for _, a := range interfaces {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			own = append(own, prefix.Addr().Unmap())
		}
	}
	return own
}

// correctAddress resolves this node's name again, and announces its IP address if that has changed. A DNS cache may have
// returned the address of a machine or container that had the name before.
func (g *Members) correctAddress(ctx context.Context) error {
	host, _, err := splitAddress(g.cfg.Self.Gossip)
	if err != nil || net.ParseIP(host) != nil {
		return err
	}
	address, err := g.resolve(ctx, host)
	before := g.list.Load()
	if err != nil || net.ParseIP(address).Equal(before.LocalNode().Addr) {
		return err
	}
	g.log.Info("this node's name has another address now", "host", host, "address", address, "before", before.LocalNode().Addr.String())
	if err := before.Shutdown(); err != nil {
		return err
	}
	return g.Start(ctx)
}
