package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/cluster/internal/gossip"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// KeyOperation is a step of a rotation of the gossip keys.
type KeyOperation = gossip.KeyOperation

// The steps: every node understands the new key, then encrypts with it, then
// forgets the old one.
const (
	ListKeys   = gossip.ListKeys
	InstallKey = gossip.InstallKey
	UseKey     = gossip.UseKey
	RemoveKey  = gossip.RemoveKey
)

// The errors of a change to the gossip keys.
var (
	errNoKeyring  = gossip.ErrNoKeyring
	errBadKey     = gossip.ErrBadKey
	errUnknownKey = gossip.ErrUnknownKey
	errKeyInUse   = gossip.ErrKeyInUse
)

// KeyChange is one step, about a key or, where it is known already, its fingerprint.
type KeyChange = gossip.KeyChange

// Keys are the keys that one node has, by their fingerprints.
type Keys = gossip.Keys

// KeyFingerprint tells keys apart without showing them.
func KeyFingerprint(key []byte) string { return gossip.KeyFingerprint(key) }

// keyringTimeout bounds what one node may take to change its keys.
const keyringTimeout = 5 * time.Second

const absentNodeRemedy = "if a node is down, start it, or run honua cluster remove NODE and repeat this step. " +
	"A removed node rejoins when it starts with the new key in Cluster.GossipKey, which honua node install updates"

// NodeKeys are one node's gossip keys, or why it did not respond.
type NodeKeys struct {
	NodeID string
	Keys
	Err error
}

// GossipKeys returns the keys of all members.
func (n *Node) GossipKeys(ctx context.Context) []NodeKeys {
	return n.changeAllKeyrings(ctx, KeyChange{Operation: ListKeys})
}

// ChangeGossipKey makes one step of a rotation on all nodes of the raft
// configuration. Using a key is refused until all have it, removing one while
// any uses it. Each step may be repeated.
func (n *Node) ChangeGossipKey(ctx context.Context, c KeyChange) ([]NodeKeys, error) {
	if c.Fingerprint == "" {
		c.Fingerprint = KeyFingerprint(c.Key)
	}
	if c.Operation != InstallKey {
		if err := checkKeyChange(c, n.GossipKeys(ctx)); err != nil {
			return nil, err
		}
	}
	after := n.changeAllKeyrings(ctx, c)
	for _, node := range after {
		if node.Err != nil {
			return after, fmt.Errorf("%s: %w", node.NodeID, node.Err)
		}
	}
	n.log.Info("gossip keys changed", "operation", string(c.Operation), "fingerprint", c.Fingerprint, "nodes", len(after))
	return after, nil
}

func checkKeyChange(c KeyChange, nodes []NodeKeys) error {
	var without, using, silent []string
	for _, node := range nodes {
		switch {
		case node.Err != nil:
			silent = append(silent, node.NodeID)
		case !slices.Contains(node.All, c.Fingerprint):
			without = append(without, node.NodeID)
		case node.Primary == c.Fingerprint:
			using = append(using, node.NodeID)
		}
	}
	switch {
	case c.Operation == UseKey && len(silent) > 0:
		return fmt.Errorf("%w: %s may lack %s; %s", errUnknownKey, strings.Join(silent, ", "), c.Fingerprint, absentNodeRemedy)
	case c.Operation == UseKey && len(without) > 0:
		return fmt.Errorf("%w: install %s first: it is missing on %s", errUnknownKey, c.Fingerprint, strings.Join(without, ", "))
	case c.Operation == RemoveKey && len(using) > 0:
		return fmt.Errorf("%w: %s by %s: use another one first", errKeyInUse, c.Fingerprint, strings.Join(using, ", "))
	case c.Operation == RemoveKey && len(without) == len(nodes):
		return fmt.Errorf("%w: %s", errUnknownKey, c.Fingerprint)
	}
	return nil
}

// changeAllKeyrings applies a change on all members concurrently, and returns the results sorted by node id.
func (n *Node) changeAllKeyrings(ctx context.Context, c KeyChange) []NodeKeys {
	ctx, cancel := context.WithTimeout(ctx, keyringTimeout)
	defer cancel()
	servers := n.group.Servers()
	responses := make([]NodeKeys, len(servers))
	var calls sync.WaitGroup
	for i, server := range servers {
		calls.Go(func() { responses[i] = n.changeKeyringOf(ctx, string(server.ID), c) })
	}
	calls.Wait()
	slices.SortFunc(responses, func(a, b NodeKeys) int { return strings.Compare(a.NodeID, b.NodeID) })
	return responses
}

func (n *Node) changeKeyringOf(ctx context.Context, id string, c KeyChange) NodeKeys {
	result := NodeKeys{NodeID: id}
	if id == n.cfg.NodeID {
		result.Keys, result.Err = n.changeKeyring(c)
		return result
	}
	conn, err := n.dial(id)
	if err != nil {
		result.Err = err
		return result
	}
	response, err := sendKeyChange(ctx, pb.NewPeerServiceClient(conn), c)
	if err != nil {
		result.Err = fmt.Errorf("%s", status.Convert(err).Message())
		if errorInfo(err) == nil && c.Operation != ListKeys {
			result.Err = fmt.Errorf("%w; %s", result.Err, absentNodeRemedy)
		}
		return result
	}
	result.Keys = Keys{Primary: response.GetPrimary(), All: response.GetFingerprints()}
	return result
}

// sendKeyChange waits for a connection to the peer, and retries if it breaks. That is safe because every change is idempotent.
func sendKeyChange(ctx context.Context, peer pb.PeerServiceClient, c KeyChange) (*pb.ChangeKeyringResponse, error) {
	request := &pb.ChangeKeyringRequest{Operation: string(c.Operation), Key: c.Key, Fingerprint: c.Fingerprint}
	for {
		response, err := peer.ChangeKeyring(ctx, request, grpc.WaitForReady(true))
		if status.Code(err) != codes.Unavailable || !clock.Sleep(ctx, retryBackoff) {
			return response, err
		}
	}
}

// changeKeyring changes this node's own keys. Removing a key that it lacks is not an error.
func (n *Node) changeKeyring(c KeyChange) (Keys, error) {
	if c.Operation == RemoveKey {
		if found, err := n.gossip.ChangeKeys(KeyChange{}); err == nil && !slices.Contains(found.All, c.Fingerprint) {
			return found, nil
		}
	}
	return n.gossip.ChangeKeys(c)
}

// ChangeKeyring changes this node's gossip keys for a peer.
func (s *peerService) ChangeKeyring(ctx context.Context, r *pb.ChangeKeyringRequest) (*pb.ChangeKeyringResponse, error) {
	if err := s.authorize(ctx); err != nil {
		return nil, err
	}
	keys, err := s.n.changeKeyring(KeyChange{Operation: KeyOperation(r.GetOperation()), Key: r.GetKey(), Fingerprint: r.GetFingerprint()})
	if err != nil {
		return nil, s.n.rpcError(err)
	}
	return &pb.ChangeKeyringResponse{Primary: keys.Primary, Fingerprints: keys.All}, nil
}

// catchUpWithRotation switches to the configured gossip key if this node has missed the rotation to it. A configured key
// that the keyring lacks may also be a retired one, so a majority of the voters has to confirm over gRPC that they use it.
func (n *Node) catchUpWithRotation(ctx context.Context) error {
	configured := KeyFingerprint(n.cfg.GossipKey)
	for len(n.cfg.GossipKey) > 0 && clock.Sleep(ctx, gossip.RejoinInterval) {
		own, err := n.changeKeyring(KeyChange{Operation: ListKeys})
		if err != nil || own.Primary == configured {
			return err
		}
		if len(n.gossip.KeyMismatches()) == 0 || !usedByMajority(configured, n.GossipKeys(ctx), n.group.Voters()) {
			continue
		}
		n.log.Info("switching to Cluster.GossipKey after a missed rotation", "fingerprint", configured)
		return n.gossip.ResetKeys(n.cfg.GossipKey)
	}
	return nil
}

func usedByMajority(fingerprint string, nodes []NodeKeys, voters []string) bool {
	users := 0
	for _, node := range nodes {
		if node.Primary == fingerprint && slices.Contains(voters, node.NodeID) {
			users++
		}
	}
	return users > len(voters)/2
}
