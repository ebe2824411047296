package config

import (
	"encoding/base64"
	"fmt"
	"net"
	"strconv"
)

// Cluster has the settings for this node's part in the cluster.
type Cluster struct {
	// NodeID is unique in the cluster. It has at most 63 letters, digits, ".", "_" and "-".
	NodeID string
	// NodeIDDerived is set if NodeID is not configured. It is the host's name then.
	NodeIDDerived bool
	// DataDirectory is the absolute path of the folder for everything that the node must keep.
	DataDirectory string
	// RaftAddress and GossipAddress are the addresses to listen on, as "host:port". Without a host they mean every
	// interface.
	RaftAddress   string
	GossipAddress string
	// AdvertiseHost is the name or address by which peers reach this node. It is "" if it is not configured and
	// RaftAddress names no host. The caller then looks for an address.
	AdvertiseHost string
	// BootstrapExpect is the number of peers that must agree before a new cluster begins, from 1 to 9.
	BootstrapExpect int
	// Join has gossip addresses of peers, as "host:port".
	Join []string
	// GossipKey encrypts gossip; see DecodeGossipKey.
	GossipKey Secret
	// RaftMultiplier stretches raft's timeouts, from 1 to 10.
	RaftMultiplier int
	// Voter is false for a node that never votes.
	Voter bool
	// Ephemeral is set for a read replica whose disk is disposable.
	Ephemeral bool
	TLS       TLS
	// Insecure allows plain text on addresses other than loopback.
	Insecure bool
	// Name is the cluster's name. Gossip messages and nodes' certificates carry it.
	Name string
}

// TLS names PEM files. Either all are set or none, but CAFile may be missing if clients need no certificates.
type TLS struct {
	CAFile, CertFile, KeyFile string
}

// Enabled tells whether a certificate is configured.
func (t TLS) Enabled() bool { return t.CertFile != "" || t.KeyFile != "" || t.CAFile != "" }

// DecodeGossipKey expands and decodes GossipKey to 16, 24 or 32 bytes, or returns nil if there is none. Its errors wrap
// errInvalid and never contain the key.
func (c *Cluster) DecodeGossipKey() ([]byte, error) {
	text, err := c.GossipKey.Expand()
	if err != nil || text == "" {
		return nil, err
	}
	key, err := base64.StdEncoding.DecodeString(text)
	if err != nil || (len(key) != 16 && len(key) != 24 && len(key) != 32) {
		return nil, fmt.Errorf("%w: Cluster.GossipKey must be 16, 24 or 32 bytes in base64; generate one with: head -c 32 /dev/urandom | base64", errInvalid)
	}
	return key, nil
}

func (c *Cluster) describe(t *table) {
	one(t, "NodeId", plain(), &c.NodeID, derived("the host's name"), "Unique name of this node.")
	one(t, "DataDirectory", plain(), &c.DataDirectory, derived("required"), "Folder for the node's persistent state.")
	one(t, "RaftAddress", address(), &c.RaftAddress, defaultsTo(":7701"), "Where the node listens for Raft replication.")
	one(t, "GossipAddress", address(), &c.GossipAddress, defaultsTo(":7702"), "Where the node listens for gossip, by which nodes discover each other.")
	one(t, "AdvertiseHost", plain(), &c.AdvertiseHost, derived("the host of RaftAddress"), "Host name or IP address by which other nodes reach this one.")
	one(t, "BootstrapExpect", count(9), &c.BootstrapExpect, defaultsTo("1"),
		"The number of nodes that create a new cluster together. With 1 and a Join list, the node only joins, unless it was installed with --new-cluster.")
	list(t, "Join", remote(), &c.Join, "The gossip host:port of other nodes.")
	one(t, "GossipKey", secret(), &c.GossipKey, preset{},
		"Key that encrypts gossip: 16, 24 or 32 bytes in base64. Required if other machines reach the node, unless Cluster.Insecure is true. ${NAME} and ${file:PATH} are expanded.")
	one(t, "RaftMultiplier", count(10), &c.RaftMultiplier, defaultsTo("1"),
		"Lengthens the timeouts, for slow networks: from 1 to 10. The election timeout is this many times 300 ms, but at least 1.1 s. "+
			"With 1, keep round trips between voters under 100 ms; longer ones delay failovers.")
	one(t, "Voter", flag(), &c.Voter, defaultsTo("true"), "false: the node is a read replica, which serves everything and never votes.")
	one(t, "Ephemeral", flag(), &c.Ephemeral, defaultsTo("false"),
		"For autoscaled read replicas: the node fetches only the active, previous and staging versions, and leaves the cluster on SIGTERM. Requires Voter: false.")
	t.section("Tls", func(t *table) {
		const required = "Required if other machines reach the node, unless Cluster.Insecure is true."
		c.TLS.describe(t, required, required)
	})
	one(t, "Insecure", flag(), &c.Insecure, defaultsTo("false"), "Allows connections to other machines without encryption.")
	one(t, "Name", plain(), &c.Name, defaultsTo("honua"), "The cluster's name, in gossip and in certificates (server.<name>.honua).")
}

func (t *TLS) describe(in *table, caNote, pairNote string) {
	one(in, "CaFile", plain(), &t.CAFile, preset{}, "CA certificates to trust, PEM. "+caNote)
	one(in, "CertFile", plain(), &t.CertFile, preset{}, "This node's certificate, PEM. "+pairNote)
	one(in, "KeyFile", plain(), &t.KeyFile, preset{}, "Its private key, PEM, mode 0600. "+pairNote)
}

// address is an address to listen on.
func address() kind[string] {
	return kind[string]{name: `"host:port"`, example: `":7700" or "10.0.0.1:7700"`, parse: func(s string) (string, error) {
		return s, checkAddress(s)
	}}
}

// remote is an address of another node, which needs a host.
func remote() kind[string] {
	return kind[string]{name: `"host:port"`, example: `"10.0.0.1:7702"`, parse: func(s string) (string, error) {
		if host, _, err := net.SplitHostPort(s); err == nil && host == "" {
			return "", parseError("names no host")
		}
		return s, checkAddress(s)
	}}
}

func checkAddress(s string) error {
	_, port, err := net.SplitHostPort(s)
	if err != nil {
		return parseError("is not an address")
	}
	if n, err := strconv.Atoi(port); err != nil || n < 0 || n > 65535 {
		return parseError("has no port from 0 to 65535")
	}
	return nil
}

// loopback reports whether an address can only be reached from this machine. An address without a host means every
// interface.
func loopback(hostport string) bool {
	host, _, err := net.SplitHostPort(hostport)
	if err != nil {
		return false
	}
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}
