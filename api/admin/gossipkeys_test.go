package admin

import (
	"context"
	"fmt"
	"slices"
	"testing"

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
		c.GossipKeys, c.GossipFingerprint = twoKeyrings{failure}, func(key []byte) string { return fmt.Sprint(len(key), " bytes") }
	})
}

func TestWhichKeysAChangeTakes(t *testing.T) {
	const install, use = pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_INSTALL, pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_USE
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
