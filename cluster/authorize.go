package cluster

import (
	"fmt"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Authorizer checks on the leader what other nodes forward. It checks the
// person who asked, and not the node that forwards the request.
type Authorizer interface {
	// Command returns an error if the caller may not give a command.
	Command(caller *pb.Caller, payload *pb.Payload) error
	// Membership returns an error if the caller may not change the configuration.
	Membership(caller *pb.Caller) error
}

// authorizeCommand checks a command that another node forwards.
func (s *peerService) authorizeCommand(data []byte) error {
	if s.n.cfg.Authorizer == nil {
		return nil
	}
	caller, payload, err := fsm.Peek(data)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnapplicable, err)
	}
	if err := s.n.cfg.Authorizer.Command(caller, payload); err != nil {
		return s.denied(caller, err)
	}
	return nil
}

func (s *peerService) authorizeMembership(caller *pb.Caller) error {
	if s.n.cfg.Authorizer == nil {
		return nil
	}
	if err := s.n.cfg.Authorizer.Membership(caller); err != nil {
		return s.denied(caller, err)
	}
	return nil
}

func (s *peerService) denied(caller *pb.Caller, err error) error {
	s.n.log.Warn("forwarded call denied", "identity", caller.GetIdentity(), "authentication", caller.GetAuthentication(),
		"source", caller.GetSource(), "reason", err.Error())
	return fmt.Errorf("%w: %w", ErrDenied, err)
}
