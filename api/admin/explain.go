package admin

import (
	"context"
	"errors"
	"strings"

	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/fsm"
)

// readFailed converts an error of a read for the client.
func (c *core) readFailed(err error) error {
	if p := c.recognise(err); p != nil {
		return p
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return c.withLeader(&problem{failure: Deadline, message: "the read did not finish in time: is there a leader? a read with consistency STALE needs none"})
	case errors.Is(err, context.Canceled):
		return &problem{failure: Cancelled, message: "the call was cancelled"}
	}
	c.Logger.Error("read failed", "error", err)
	return &problem{failure: Internal, message: "the read failed; the server's log messages say why"}
}

// changeFailed converts an error of a change for the client. Unless it is
// certain that nothing was executed, the outcome is unknown (I3).
func (c *core) changeFailed(err error, requestID string) error {
	p := c.recognise(err)
	if p == nil || p.failure == UnknownOutcome {
		c.Logger.Warn("outcome of a change is unknown", "request_id", requestID, "error", err)
		remedy := "retry with the same request id " + requestID
		if requestID == "" { // a transfer of the leadership has none
			remedy = "see honua cluster status, and try again if necessary"
		}
		p = c.withLeader(&problem{failure: UnknownOutcome, message: "the outcome is unknown: " + remedy})
	}
	return p.with(metaRequestID, requestID)
}

// recognise returns the problem for a known error, or nil.
func (c *core) recognise(err error) *problem {
	if p, ok := errors.AsType[*problem](err); ok {
		return p
	}
	if refusal := fsm.AsRefusal(err); refusal != nil {
		return &problem{failure: Failure(refusal.Class), reason: refusal.Reason, message: refusal.Message, refusal: refusal}
	}
	failure := c.Classify(err)
	if failure == "" {
		return nil
	}
	message := err.Error()
	if s, ok := status.FromError(err); ok {
		message = s.Message()
	}
	if failure == NoQuorum {
		// The message must not claim that nothing was changed: without a leader, no node can tell whether an earlier attempt
		// with the same request id was executed (I3).
		message = "no quorum: " + strings.TrimPrefix(message, "no quorum: ") + "; reads with consistency STALE and serving go on"
	}
	return c.withLeader(&problem{failure: failure, message: message})
}

// withLeader adds the leader's id and address to a problem, if one is known.
func (c *core) withLeader(p *problem) *problem {
	known := c.Membership.Status()
	return p.with(metaLeaderID, known.LeaderID).with(metaLeaderAddress, known.LeaderAddress)
}
