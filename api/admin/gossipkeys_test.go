package admin

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

// twoKeyrings are the keys of two nodes. A change fails on the second one if failure is set.
type twoKeyrings struct{ failure error }

func (twoKeyrings) List(context.Context) []NodeKeys {
	return []NodeKeys{{NodeID: "n1", Primary: "k1"}, {NodeID: "n2", Primary: "k2"}}
}

func (k twoKeyrings) Change(ctx context.Context, _ string, _ []byte, _ string) ([]NodeKeys, error) {
	return k.List(ctx), k.failure
}

func serveKeyrings(t *testing.T, failure error) *api {
	t.Helper()
	return serve(t, func(c *Config) {
		c.GossipKeys = twoKeyrings{failure}
		c.GossipFingerprint = func(key []byte) string { return fmt.Sprint(len(key), " bytes") }
	})
}

// noMembers is the keyring of a node that has left Raft, as on a full disk.
type noMembers struct{ twoKeyrings }

func (noMembers) List(context.Context) []NodeKeys { return nil }

func TestNodeThatKnowsNoMembersListsNoKeys(t *testing.T) {
	a := serve(t, func(c *Config) {
		c.GossipKeys = noMembers{}
		c.GossipFingerprint = func([]byte) string { return "" }
	})
	if got, err := a.clusters.ListGossipKeys(t.Context(), &pb.ListGossipKeysRequest{}); status.Code(err) != codes.Unavailable {
		t.Errorf("got %v, %v; want an error after which a client calls another node", got, err)
	}
}

func TestWhichKeysAChangeTakes(t *testing.T) {
	const (
		install = pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_INSTALL
		use     = pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_USE
	)
	const nodes = `nodes { node_id: "n1" primary: "k1" } nodes { node_id: "n2" primary: "k2" }`
	a := serveKeyrings(t, nil)
	prototest.Equal(t, must(a.clusters.ListGossipKeys(t.Context(), &pb.ListGossipKeysRequest{}))(t), nodes)
	for _, test := range []struct {
		operation   pb.GossipKeyOperation
		size        int
		given, want string
	}{
		{install, 16, "", "16 bytes"}, {install, 24, "", "24 bytes"}, {install, 32, "", "32 bytes"}, {use, 0, "k2", "k2"},
		{install, 0, "k2", ""}, {use, 17, "", ""},
	} {
		got, err := a.clusters.ChangeGossipKey(t.Context(), &pb.ChangeGossipKeyRequest{Operation: test.operation, Key: make([]byte, test.size), Fingerprint: test.given})
		if test.want != "" {
			prototest.Equal(t, must(got, err)(t), `fingerprint: %q `+nodes, test.want)
		} else if refused := clientErrorOf(t, err); !slices.Equal(refused.fields, []string{"key"}) {
			t.Errorf("%+v: %+v", test, refused)
		}
	}
}

func TestAuditSaysWhetherAKeyReachedAllNodes(t *testing.T) {
	for want, failure := range map[string]error{"nodes=2 done": nil, "nodes=2 incomplete": errUnheardOf} {
		a := serveKeyrings(t, failure)
		_, err := a.clusters.ChangeGossipKey(t.Context(), &pb.ChangeGossipKeyRequest{Operation: pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_REMOVE, Fingerprint: "k1"})
		if last := a.lastAudited(); last.Action != "gossip_key.remove" || last.Detail != want || (err == nil) != (failure == nil) {
			t.Errorf("%+v, %v", last, err)
		}
	}
}

// countedKeyrings counts the changes.
type countedKeyrings struct {
	twoKeyrings
	changes atomic.Int32
}

func (k *countedKeyrings) Change(ctx context.Context, _ string, _ []byte, _ string) ([]NodeKeys, error) {
	k.changes.Add(1)
	return k.List(ctx), nil
}

// The client repeats a refused step at another node, which would not find a key that is removed already.
func TestCutOffNodeRefusesAKeyChangeBeforeMakingIt(t *testing.T) {
	keyrings := &countedKeyrings{}
	reports := &peerreport.Table{}
	reports.SetContact(peerreport.Contact{CutOff: true})
	a := serve(t, func(c *Config) {
		c.GossipKeys = keyrings
		c.GossipFingerprint = func([]byte) string { return "" }
		c.PeerReports = reports
	})
	failFast := metadata.AppendToOutgoingContext(t.Context(), connection.FailFastHeader, "true")
	_, err := a.clusters.ChangeGossipKey(failFast, &pb.ChangeGossipKeyRequest{Operation: pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_REMOVE, Fingerprint: "k1"})
	if status.Code(err) != codes.Unavailable || keyrings.changes.Load() != 0 {
		t.Errorf("after %d changes: %v", keyrings.changes.Load(), err)
	}
}
