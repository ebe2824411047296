package gossip

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/memberlist"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/test/lib/testports"
)

// In each case of these tests, one check alone decides.

func newMembers(t *testing.T, alter func(*Config)) *Members {
	t.Helper()
	cfg := Config{
		Self:          Member{ID: "a", Incarnation: "a1", ClusterName: "gis", Raft: "127.0.34.1:1", GRPC: "127.0.34.1:2", Gossip: "127.0.34.1:3"},
		DataDirectory: t.TempDir(), Logger: slog.New(slog.DiscardHandler), Changed: func() {},
		Transport: func(string) (memberlist.Transport, error) { return nil, nil },
	}
	alter(&cfg)
	g, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// Gossip refuses a node of another cluster, even if both clusters have the same name and both have a node with this id.
// Otherwise, the foreign node would replace this cluster's own node in the list of members.
func TestNodesOfOtherClusters(t *testing.T) {
	g := newMembers(t, func(*Config) {})
	alive := func(m meta) error {
		m.Incarnation = "b1"
		m.Raft = "b:1"
		m.GRPC = "b:2"
		data, err := encodeMeta(m)
		if err != nil {
			t.Fatal(err)
		}
		return delegate{g: g}.NotifyAlive(&memberlist.Node{Name: "b", Meta: data})
	}
	if err := alive(meta{ClusterName: "gis", Cluster: "theirs"}); err != nil {
		t.Errorf("before this node knows its cluster: %v", err)
	}
	if err := alive(meta{ClusterName: "other"}); !errors.Is(err, failure.ErrForeignCluster) {
		t.Errorf("another name: %v", err)
	}
	server := true
	g.BelongTo("ours", func(string) bool { return server })
	for cluster, welcome := range map[string]bool{"": true, "ours": true, "theirs": false} {
		if err := alive(meta{ClusterName: "gis", Cluster: cluster}); (err == nil) != welcome {
			t.Errorf("of the cluster %q: %v", cluster, err)
		}
	}
	server = false
	if err := alive(meta{ClusterName: "gis", Cluster: "theirs"}); err != nil {
		t.Errorf("no server here has this id: %v", err)
	}
}

func TestJoinsNobody(t *testing.T) {
	for name, test := range map[string]struct {
		join, living []string
		want         bool
	}{
		"nobody to join": {nil, []string{"127.0.34.2:3"}, false}, "nobody is alive": {[]string{"127.0.34.2:3"}, nil, false},
		"one of them":  {[]string{"127.0.34.2:3", "127.0.34.3:3"}, []string{"127.0.34.3:3"}, false},
		"none of them": {[]string{"127.0.34.2:3"}, []string{"127.0.34.3:3"}, true},
		"a name":       {[]string{"b.example.org:3"}, []string{"127.0.34.3:3"}, false},
	} {
		g := newMembers(t, func(c *Config) { c.Join = test.join })
		for i, address := range test.living {
			g.put(g.generation, Member{ID: fmt.Sprint("node", i), Status: MemberAlive, Gossip: address})
		}
		if g.JoinsNobody() != test.want {
			t.Errorf("%s: %t", name, !test.want)
		}
	}
}

func TestRejoinSkipsLiveSeedsOnlyInACluster(t *testing.T) {
	const (
		live   = "127.0.34.2:3"
		absent = "127.0.34.3:3"
	)
	g := newMembers(t, func(c *Config) { c.Join = []string{c.Self.Gossip, live, absent} })
	g.put(g.generation, Member{ID: "b", Status: MemberAlive, Gossip: live})
	if got := g.rejoinTargets(); !slices.Equal(got, []string{live, absent}) {
		t.Errorf("without a cluster: %v", got)
	}
	g.cfg.Known = func() []string { return []string{live} }
	if got := g.rejoinTargets(); !slices.Equal(got, []string{absent}) {
		t.Errorf("in a cluster: %v", got)
	}
}

// It is enough if one of the seeds responds.
func TestContactWithSeeds(t *testing.T) {
	own := testports.Address(t)
	const free = "127.0.0.1:0" // nothing can listen there
	g := newMembers(t, func(c *Config) {
		c.Bind = own
		c.Self.Gossip = own
	})
	if err := g.Contact(own); !errors.Is(err, errNotStarted) {
		t.Errorf("before it has started: %v", err)
	}
	if err := g.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer g.Stop()
	if err := g.contact(t.Context(), []string{free}); err == nil {
		t.Error("nobody is there, and answers")
	}
	if err := g.contact(t.Context(), []string{free, own}); err != nil {
		t.Error(err)
	}
}

// A seed that is stopping or starting accepts connections but never replies. That must not delay this node's shutdown.
func TestStopDoesNotWaitForASilentSeed(t *testing.T) {
	own := testports.Address(t)
	g := newMembers(t, func(c *Config) {
		c.Bind = own
		c.Self.Gossip = own
	})
	if err := g.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer g.Stop()
	seed, err := new(net.ListenConfig).Listen(t.Context(), "tcp", testports.Address(t))
	if err != nil {
		t.Fatal(err)
	}
	defer seed.Close()

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	result := make(chan error, 1)
	go func() { result <- g.contact(ctx, []string{seed.Addr().String()}) }()
	conn, err := seed.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	stop()
	if err := <-result; err != nil {
		t.Errorf("it waited for the exchange to fail: %v", err)
	}
}

// A description needs what others have to know, and has to fit into a packet.
func TestDescriptionsOfMembers(t *testing.T) {
	whole := map[string]string{"i": "b1", "r": "b:1", "g": "b:2"}
	for name, test := range map[string]struct {
		id, without string
		padding     int
		ok          bool
	}{
		"whole": {"b", "", 0, true}, "no name": {"b c", "", 0, false}, "no incarnation": {"b", "i", 0, false}, "no raft": {"b", "r", 0, false},
		"no grpc": {"b", "g", 0, false}, "too long": {"b", "", memberlist.MetaMaxSize, false},
	} {
		fields := map[string]string{}
		for key, value := range whole {
			if key != test.without {
				fields[key] = value
			}
		}
		data, err := json.Marshal(fields)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := decodeMember(test.id, append(data, bytes.Repeat([]byte(" "), test.padding)...)); (err == nil) != test.ok {
			t.Errorf("%s: %v", name, err)
		}
	}
	long := meta{ClusterName: "gis", GRPC: strings.Repeat("x", memberlist.MetaMaxSize-60)}
	short, err := encodeMeta(long)
	if err != nil {
		t.Fatal(err)
	}
	long.Cluster = strings.Repeat("c", 60)
	if again, err := encodeMeta(long); err != nil || !bytes.Equal(again, short) {
		t.Errorf("the id of the cluster does not give way to a long name: %v", err)
	}
}
