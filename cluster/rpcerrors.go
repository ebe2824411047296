package cluster

import (
	"errors"
	"fmt"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/fsm"
)

// The keys in the details of an error between nodes.
const (
	errorDomain      = "cluster.honua.io"
	outcomeKey       = "outcome"
	outcomeNone      = "not_executed"
	leaderIDKey      = "leader_id"
	leaderAddressKey = "leader_grpc_address"
)

// refusals is the one table of errors that mean "not executed". A new error needs a row here, and nothing elsewhere: the
// status code decides the command line's exit code. Reasons and classes are part of the protocol.
var refusals = [...]struct {
	err error
	// reason and code are how the error travels between nodes.
	reason string
	code   codes.Code
	// class selects the admin API's response to the error.
	class fsm.Class
}{
	{ErrNotLeader, "NOT_LEADER", codes.FailedPrecondition, "no_quorum"},
	{ErrNoLeader, "NO_LEADER", codes.Unavailable, "no_quorum"},
	{ErrOverloaded, "OVERLOADED", codes.ResourceExhausted, "overloaded"},
	{ErrTooLarge, "TOO_LARGE", codes.InvalidArgument, "too_large"},
	{ErrUnapplicable, "UNAPPLICABLE", codes.InvalidArgument, "unapplicable"},
	{errStopping, "STOPPING", codes.Unavailable, "no_quorum"},
	{ErrUnknownNode, "UNKNOWN_NODE", codes.NotFound, "unknown_node"},
	{ErrLastVoter, "LAST_VOTER", codes.FailedPrecondition, "membership_refused"},
	{errWouldLoseQuorum, "WOULD_LOSE_QUORUM", codes.FailedPrecondition, "membership_refused"},
	{errLastHolder, "LAST_HOLDER", codes.FailedPrecondition, "membership_refused"},
	{errNotVoter, "NOT_VOTER", codes.FailedPrecondition, "membership_refused"},
	{errForeignCluster, "FOREIGN_CLUSTER", codes.FailedPrecondition, "membership_refused"},
	{errAddressInUse, "ADDRESS_IN_USE", codes.AlreadyExists, "membership_refused"},
	{errFormat, "FORMAT", codes.FailedPrecondition, fsm.ClassPrecondition},
	{errNotUpgraded, "NOT_UPGRADED", codes.FailedPrecondition, fsm.ClassPrecondition},
	{errRemoved, "REMOVED", codes.Unavailable, "no_quorum"},
	{errOtherHistory, "OTHER_HISTORY", codes.FailedPrecondition, "membership_refused"},
	{errCopy, "REPLACED", codes.FailedPrecondition, "membership_refused"},
	{errYielded, "YIELDED", codes.Unavailable, "no_quorum"},
	{ErrHalted, "HALTED", codes.Unavailable, "halted"},
	{errDenied, "DENIED", codes.PermissionDenied, fsm.ClassDenied},
	{errNoKeyring, "NO_KEYRING", codes.FailedPrecondition, fsm.ClassPrecondition},
	{errBadKey, "BAD_KEY", codes.InvalidArgument, fsm.ClassInvalid},
	{errUnknownKey, "UNKNOWN_KEY", codes.NotFound, fsm.ClassNotFound},
	{errKeyInUse, "KEY_IN_USE", codes.FailedPrecondition, fsm.ClassPrecondition},
}

// Class returns the admin API's class for an error of this package, and "" for any other error.
func Class(err error) fsm.Class {
	if errors.Is(err, ErrUnknownOutcome) {
		return "unknown_outcome"
	}
	for _, row := range refusals {
		if errors.Is(err, row.err) {
			return row.class
		}
	}
	if errors.Is(err, ErrUnreachable) {
		return "unknown_node"
	}
	return ""
}

// rpcError converts a cluster error into a gRPC status for a peer.
func (n *Node) rpcError(err error) error {
	if err == nil {
		return nil
	}
	if !errors.Is(err, ErrUnknownOutcome) {
		for _, row := range refusals {
			if errors.Is(err, row.err) {
				return n.refusalStatus(row.code, row.reason, err)
			}
		}
	}
	return status.Error(codes.Unknown, err.Error())
}

func (n *Node) refusalStatus(code codes.Code, reason string, err error) error {
	details := map[string]string{outcomeKey: outcomeNone}
	if id, _ := n.group.Leader(); id != "" {
		details[leaderIDKey] = id
		details[leaderAddressKey] = n.grpcAddress(id)
	}
	s, detailErr := status.New(code, err.Error()).WithDetails(&errdetails.ErrorInfo{
		Reason: reason, Domain: errorDomain, Metadata: details,
	})
	if detailErr != nil {
		return status.Error(codes.Internal, errors.Join(err, detailErr).Error())
	}
	return s.Err()
}

// peerError converts a gRPC error from a peer into a cluster error. It is
// certain that nothing was executed if the peer says so, or if the call was
// never sent.
func peerError(err error, sent bool) error {
	if info := errorInfo(err); info != nil {
		for _, row := range refusals {
			if info.GetReason() == row.reason {
				return fmt.Errorf("%w: %s", row.err, status.Convert(err).Message())
			}
		}
	}
	if !sent {
		return fmt.Errorf("%w: the leader is not reachable: %w", ErrNoLeader, err)
	}
	return failure.UnknownOutcome(err)
}

// errorInfo returns the details of a peer's refusal, or nil.
func errorInfo(err error) *errdetails.ErrorInfo {
	for _, detail := range status.Convert(err).Details() {
		info, ok := detail.(*errdetails.ErrorInfo)
		if ok && info.GetDomain() == errorDomain && info.GetMetadata()[outcomeKey] == outcomeNone {
			return info
		}
	}
	return nil
}
