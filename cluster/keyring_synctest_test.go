package cluster

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A key can be used only when all nodes have it, and removed only when no node uses it.
func TestStepsOfARotation(t *testing.T) {
	old := KeyFingerprint([]byte("the old key"))
	fresh := KeyFingerprint([]byte("the new key"))
	has := func(id, primary string, all ...string) NodeKeys {
		return NodeKeys{NodeID: id, Primary: primary, All: all}
	}
	for name, test := range map[string]struct {
		change KeyChange
		nodes  []NodeKeys
		want   error
	}{
		"all have it":             {KeyChange{Operation: UseKey, Fingerprint: fresh}, []NodeKeys{has("a", old, old, fresh), has("b", fresh, old, fresh)}, nil},
		"one is without it":       {KeyChange{Operation: UseKey, Fingerprint: fresh}, []NodeKeys{has("a", old, old, fresh), has("b", old, old)}, errUnknownKey},
		"one does not answer":     {KeyChange{Operation: UseKey, Fingerprint: fresh}, []NodeKeys{has("a", old, old, fresh), {NodeID: "b", Err: ErrUnreachable}}, errUnknownKey},
		"nobody uses it":          {KeyChange{Operation: RemoveKey, Fingerprint: old}, []NodeKeys{has("a", fresh, old, fresh), has("b", fresh, fresh)}, nil},
		"one uses it":             {KeyChange{Operation: RemoveKey, Fingerprint: old}, []NodeKeys{has("a", fresh, old, fresh), has("b", old, old, fresh)}, errKeyInUse},
		"nobody has it":           {KeyChange{Operation: RemoveKey, Fingerprint: "x"}, []NodeKeys{has("a", fresh, fresh)}, errUnknownKey},
		"removed from a minority": {KeyChange{Operation: RemoveKey, Fingerprint: old}, []NodeKeys{has("a", fresh, fresh), has("b", fresh, old, fresh)}, nil},
	} {
		if err := checkKeyChange(test.change, test.nodes); !errors.Is(err, test.want) || (test.want == nil && err != nil) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A step of a rotation has failed if one node has not made it.
func TestRotationNeedsEveryNode(t *testing.T) {
	bubble(t, func(l *lab) {
		var ms [3]*machine
		for i, id := range []string{"a", "b", "c"} {
			ms[i] = l.machine(id, func(c *Config) { c.GossipKey = make([]byte, 32) }).start()
		}
		l.settle(ms[:]...)
		change := KeyChange{Operation: InstallKey, Key: bytes.Repeat([]byte{1}, 32)}
		if nodes, err := ms[0].node.ChangeGossipKey(l.t.Context(), change); err != nil || len(nodes) != 3 {
			l.t.Errorf("%+v, %v", nodes, err)
		}
		ms[2].kill()
		if _, err := ms[0].node.ChangeGossipKey(l.t.Context(), change); err == nil || !strings.HasPrefix(err.Error(), "c: ") {
			l.t.Errorf("without c: %v", err)
		}
	})
}

func TestWholeRotation(t *testing.T) {
	bubble(t, func(l *lab) {
		old := make([]byte, 32)
		fresh := bytes.Repeat([]byte{1}, 32)
		var ms [3]*machine
		for i, id := range []string{"a", "b", "c"} {
			ms[i] = l.machine(id, func(c *Config) { c.GossipKey = old }).start()
		}
		l.settle(ms[:]...)
		for _, step := range []struct {
			change  KeyChange
			primary []byte
			keys    int
		}{
			{KeyChange{Operation: InstallKey, Key: fresh}, old, 2},
			{KeyChange{Operation: UseKey, Key: fresh}, fresh, 2},
			{KeyChange{Operation: UseKey, Fingerprint: KeyFingerprint(old)}, old, 2},
			{KeyChange{Operation: RemoveKey, Fingerprint: KeyFingerprint(fresh)}, old, 1},
		} {
			if step.change.Operation == RemoveKey { // an earlier try reached one node
				if _, err := ms[1].node.changeKeyring(step.change); err != nil {
					l.t.Fatal(err)
				}
			}
			nodes, err := ms[0].node.ChangeGossipKey(l.t.Context(), step.change)
			if err != nil || len(nodes) != 3 {
				l.t.Fatalf("%s: %+v, %v", step.change.Operation, nodes, err)
			}
			for _, node := range nodes {
				if node.Primary != KeyFingerprint(step.primary) || len(node.All) != step.keys {
					l.t.Errorf("%s: %+v", step.change.Operation, node)
				}
			}
		}
	})
}

func TestConfiguredKeyReplacesTheKeyringOnlyIfTheOthersUseIt(t *testing.T) {
	bubble(t, func(l *lab) {
		key := func(b byte) []byte { return bytes.Repeat([]byte{b}, 32) }
		var ms [3]*machine
		for i, id := range []string{"a", "b", "c"} {
			ms[i] = l.machine(id, func(c *Config) { c.GossipKey = key(0) }).start()
		}
		l.settle(ms[:]...)
		rotate := func(to byte, nodes []*machine) {
			for _, m := range nodes {
				if err := m.node.gossip.ResetKeys(key(to)); err != nil {
					l.t.Fatal(err)
				}
			}
		}
		rotate(1, ms[:])
		absent := ms[2]
		absent.kill()
		rotate(2, ms[:2])
		for _, step := range []struct{ configured, want byte }{{0, 1}, {2, 2}, {0, 2}} {
			absent.cfg.GossipKey = key(step.configured)
			absent.start()
			time.Sleep(time.Minute)
			got, err := absent.node.changeKeyring(KeyChange{})
			if err != nil || got.Primary != KeyFingerprint(key(step.want)) || len(got.All) != 1 {
				l.t.Errorf("%+v: the node has %+v, %v", step, got, err)
			}
			absent.kill()
		}
	})
}

// Operators rotate the gossip key right after replacing the CA, while the nodes are closing their old connections.
func TestRotationSurvivesClosedConnections(t *testing.T) {
	bubble(t, func(l *lab) {
		old := make([]byte, 32)
		fresh := bytes.Repeat([]byte{1}, 32)
		withOldKey := func(c *Config) { c.GossipKey = old }
		a := l.machine("a", withOldKey)
		b := l.machine("b", withOldKey)
		c := l.machine("c", withOldKey)
		var responses atomic.Int32
		b.editResponse = func(response any) {
			if _, ok := response.(*pb.ChangeKeyringResponse); ok && responses.Add(1)%2 == 1 {
				l.net.Reset(a.ip, b.ip)
			}
		}
		l.settle(a.start(), b.start(), c.start())
		for _, change := range []KeyChange{
			{Operation: InstallKey, Key: fresh},
			{Operation: UseKey, Key: fresh},
			{Operation: RemoveKey, Key: old},
		} {
			if _, err := a.node.ChangeGossipKey(l.t.Context(), change); err != nil {
				l.t.Fatalf("%s: %v", change.Operation, err)
			}
		}
		for _, node := range a.node.GossipKeys(l.t.Context()) {
			if !slices.Equal(node.All, []string{KeyFingerprint(fresh)}) {
				l.t.Errorf("got %+v, want only the new key", node)
			}
		}
	})
}

// failingPeer fails every key change with one status code.
type failingPeer struct {
	pb.PeerServiceClient
	code  codes.Code
	calls int
}

func (p *failingPeer) ChangeKeyring(ctx context.Context, _ *pb.ChangeKeyringRequest, _ ...grpc.CallOption) (*pb.ChangeKeyringResponse, error) {
	p.calls++
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return nil, status.Error(p.code, "the peer's error")
}

func TestKeyChangeRetriesOnlyAnUnavailablePeer(t *testing.T) {
	for code, want := range map[codes.Code]int{codes.Unavailable: 3, codes.PermissionDenied: 1} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), retryBackoff*5/2)
			defer cancel()
			peer := &failingPeer{code: code}
			_, err := sendKeyChange(ctx, peer, KeyChange{Operation: ListKeys})
			if status.Code(err) != code || peer.calls != want {
				t.Errorf("got %v after %d calls, want %s after %d", err, peer.calls, code, want)
			}
		})
	}
}
