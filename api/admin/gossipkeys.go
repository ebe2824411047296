package admin

import (
	"context"
	"fmt"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// GossipKeys changes the keys of gossip on all nodes.
type GossipKeys interface {
	// List returns the keys of all nodes.
	List(ctx context.Context) []NodeKeys
	// Change performs one step on all nodes. It returns an error if not all of them completed it.
	Change(ctx context.Context, operation string, key []byte, fingerprint string) ([]NodeKeys, error)
}

// NodeKeys are the keys of one node, by fingerprint.
type NodeKeys struct {
	NodeID, Primary string
	Keys            []string
	// Problem is the reason why the node failed, or "".
	Problem string
}

// ListGossipKeys returns the keys of all nodes.
func (s *clusters) ListGossipKeys(ctx context.Context, _ *pb.ListGossipKeysRequest) (*pb.ListGossipKeysResponse, error) {
	if err := s.permit(ctx, "", Admin); err != nil {
		return nil, err
	}
	if s.GossipKeys == nil {
		return nil, errNoGossipKeys()
	}
	nodes := s.GossipKeys.List(ctx)
	if len(nodes) == 0 { // as after a full disk has taken this node out of Raft; the client then calls another node
		return nil, &problem{failure: NoQuorum, message: "this node does not know the members of the cluster at the moment"}
	}
	return &pb.ListGossipKeysResponse{Nodes: nodeKeys(nodes)}, nil
}

func errNoGossipKeys() error {
	return &problem{failure: Precondition, reason: codeNoKeyring, message: "this server cannot change gossip keys"}
}

// ChangeGossipKey performs one step of a rotation on all nodes, and records it in the audit.
func (s *clusters) ChangeGossipKey(ctx context.Context, r *pb.ChangeGossipKeyRequest) (*pb.ChangeGossipKeyResponse, error) {
	operation, known := map[pb.GossipKeyOperation]string{
		pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_INSTALL: "install",
		pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_USE:     "use",
		pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_REMOVE:  "remove",
	}[r.GetOperation()]
	var c check
	if !known {
		c.add("operation", "has to be install, use or remove")
	}
	c.optionalName("fingerprint", r.GetFingerprint())
	needsKey := operation == "install" || r.GetFingerprint() == ""
	if n := len(r.GetKey()); needsKey && n != 16 && n != 24 && n != 32 {
		c.add("key", "has %d bytes: 16, 24 or 32 are possible", n)
	}
	if err := c.err(); err != nil {
		return nil, err
	}
	if err := s.permit(ctx, "", Admin); err != nil {
		return nil, err
	}
	if s.GossipKeys == nil {
		return nil, errNoGossipKeys()
	}
	// The audit record would be refused only after the change, and the client would then repeat that at another node.
	if err := s.checkUsable(ctx); err != nil {
		return nil, err
	}
	if err := s.probeDisk(ctx); err != nil {
		return nil, err
	}
	nodes, err := s.GossipKeys.Change(ctx, operation, r.GetKey(), r.GetFingerprint())
	fingerprint := r.GetFingerprint()
	if fingerprint == "" {
		fingerprint = s.GossipFingerprint(r.GetKey())
	}
	if recorded := s.recordKeyChange(ctx, operation, fingerprint, nodes, err); recorded != nil {
		return nil, recorded
	}
	if err != nil {
		return nil, s.keyChangeFailed(err)
	}
	return &pb.ChangeGossipKeyResponse{Fingerprint: fingerprint, Nodes: nodeKeys(nodes)}, nil
}

// recordKeyChange records a step in the audit as soon as any node may have performed it.
func (s *clusters) recordKeyChange(ctx context.Context, operation, fingerprint string, nodes []NodeKeys, failed error) error {
	if len(nodes) == 0 {
		return nil
	}
	outcome := "done"
	if failed != nil {
		outcome = "incomplete"
	}
	_, _, err := s.execute(ctx, change{payload: &pb.Payload{Command: &pb.Payload_RecordAction{
		RecordAction: &pb.RecordActionCommand{
			Action: "gossip_key." + operation, Object: fingerprint, Detail: fmt.Sprintf("nodes=%d %s", len(nodes), outcome),
		},
	}}})
	return err
}

// keyChangeFailed says what is missing. The outcome is never unknown, because every step may be repeated.
func (s *clusters) keyChangeFailed(err error) error {
	if p := s.recognise(err); p != nil {
		return p
	}
	return &problem{failure: Precondition, reason: codeGossipKey, message: err.Error() + "; the step may be repeated"}
}

func nodeKeys(list []NodeKeys) []*pb.NodeGossipKeys {
	messages := make([]*pb.NodeGossipKeys, len(list))
	for i, n := range list {
		messages[i] = &pb.NodeGossipKeys{NodeId: n.NodeID, Primary: n.Primary, Keys: n.Keys, Error: n.Problem}
	}
	return messages
}
