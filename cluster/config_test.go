package cluster

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
)

func validConfig() Config {
	return Config{
		NodeID: "a", ClusterName: "honua", DataDirectory: "/var/lib/honua", RaftBind: ":7701", RaftAdvertise: "a.example:7701",
		GossipBind: ":7702", GossipAdvertise: "10.0.0.1:7702", GRPCAdvertise: "a.example:7700",
		Logger: slog.New(slog.DiscardHandler), Exit: func(error) {},
	}
}

func TestConfigValidate(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(*Config)
		want   string
	}{
		{"valid", func(*Config) {}, ""},
		{"no id", func(c *Config) { c.NodeID = "" }, "NodeID"},
		{"an id that is a path", func(c *Config) { c.NodeID = "../b" }, "NodeID"},
		{"no cluster name", func(c *Config) { c.ClusterName = "" }, "ClusterName"},
		{"no directory", func(c *Config) { c.DataDirectory = "" }, "DataDirectory"},
		{"a wildcard is advertised", func(c *Config) { c.RaftAdvertise = "0.0.0.0:7701" }, "wildcard"},
		{"an IPv6 wildcard is advertised", func(c *Config) { c.RaftAdvertise = "[::]:7701" }, "wildcard"},
		{"nothing is advertised", func(c *Config) { c.GossipAdvertise = ":7702" }, "wildcard"},
		{"no port is advertised", func(c *Config) { c.GRPCAdvertise = "a.example:0" }, "GRPCAdvertise"},
		{"no port", func(c *Config) { c.RaftBind = "a.example" }, "RaftBind"},
		{"a short key", func(c *Config) { c.GossipKey = []byte("short") }, "GossipKey"},
		{"a good key", func(c *Config) { c.GossipKey = make([]byte, 32) }, ""},
		{"multiplier", func(c *Config) { c.RaftMultiplier = 11 }, "RaftMultiplier"},
		{"seed without port", func(c *Config) { c.Join = []string{"b.example"} }, "Join"},
		{"no exit", func(c *Config) { c.Exit = nil }, "Exit"},
		{"no logger", func(c *Config) { c.Logger = nil }, "Logger"},
		{"negative", func(c *Config) { c.BootstrapExpect = -1 }, "BootstrapExpect"},
	} {
		c := validConfig()
		test.change(&c)
		err := c.Validate()
		switch {
		case test.want == "" && err != nil, test.want != "" && !errors.Is(err, errConfig):
			t.Errorf("%s: %v", test.name, err)
		case test.want != "" && !strings.Contains(err.Error(), test.want):
			t.Errorf("%s: %v does not name %s", test.name, err, test.want)
		}
	}
}

func TestValidateReportsAllProblems(t *testing.T) {
	err := (&Config{}).Validate()
	for _, name := range []string{"NodeID", "ClusterName", "DataDirectory", "RaftBind", "GossipAdvertise", "Logger", "Exit"} {
		if !strings.Contains(err.Error(), name) {
			t.Errorf("%s is not named in %v", name, err)
		}
	}
}

func TestRaftMultiplierOnlyLengthensTheTimeouts(t *testing.T) {
	// The heartbeat timeout, the election timeout, the lease and the silence, in milliseconds.
	for multiplier, want := range map[int][4]int64{
		0:  {1100, 1100, 1000, 1000},
		3:  {1100, 1100, 1000, 1000},
		4:  {1200, 1200, 1000, 1100},
		10: {3000, 3000, 2000, 2900},
	} {
		c := validConfig()
		c.RaftMultiplier = multiplier
		n := offlineNode(func(n *Node) { n.cfg = c.withDefaults() })
		r := n.raftConfig()
		got := [4]int64{
			r.HeartbeatTimeout.Milliseconds(), r.ElectionTimeout.Milliseconds(),
			r.LeaderLeaseTimeout.Milliseconds(), n.cfg.timeouts().Silence().Milliseconds(),
		}
		if got != want || r.CommitTimeout != commitTimeout || r.ShutdownOnRemove {
			t.Errorf("multiplier %d: %v, want %v: %+v", multiplier, got, want, r)
		}
	}
}

func TestRaftGetsTheSettings(t *testing.T) {
	n := offlineNode()
	n.cfg.SnapshotThreshold = 1
	n.cfg.SnapshotInterval = 2
	n.cfg.TrailingLogs = 3
	if c := n.raftConfig(); c.SnapshotThreshold != 1 || c.SnapshotInterval != 2 || c.TrailingLogs != 3 || !c.NoLegacyTelemetry || c.Logger == nil || recoveryConfig("a", n.log).Logger == nil {
		t.Errorf("%+v", c)
	}
}

// Connections must close when their CA is no longer trusted, even if the caller sets only Config.TLS.
func TestTrustWatcherDefaultsToTLS(t *testing.T) {
	type watchingTLS struct {
		TLS
		peerconn.TrustWatcher
	}
	certificates := &watchingTLS{}
	if got := (Config{TLS: certificates}).withDefaults().TrustWatcher; got != certificates {
		t.Errorf("TrustWatcher is %v, want the value of TLS", got)
	}
}
