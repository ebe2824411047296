package admin

import (
	"cmp"
	"context"
	"maps"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/protoadapt"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// errorDomain is the domain of every ErrorInfo.
const errorDomain = "gitops.honua.io"

// Keys of an ErrorInfo's metadata. decided means that the state machine refused the request, so every call with its
// request id gets this response. Without it, only this call was refused, and an earlier one may have been executed.
const (
	metaOutcome       = "outcome"
	metaDecided       = "decided"
	metaRequestID     = "request_id"
	metaLeaderID      = "leader_id"
	metaLeaderAddress = "leader_address"
	metaNearest       = "nearest"

	outcomeNotExecuted = "not_executed"
)

// problem is an error with everything that a client sees of it.
type problem struct {
	failure Failure
	// If reason is empty, clients get the name of the failure.
	reason     fsm.Code
	message    string
	violations []*errdetails.BadRequest_FieldViolation
	metadata   map[string]string
	// refusal is the refusal of the state machine, or nil.
	refusal *fsm.Refusal
}

// Error returns the message.
func (p *problem) Error() string { return p.message }

// GRPCStatus is how grpc-go turns the error into a status.
func (p *problem) GRPCStatus() *status.Status {
	row, known := failures[p.failure]
	if !known {
		row = verdict{code: codes.Internal}
	}
	facts := maps.Clone(p.metadata)
	if facts == nil {
		facts = map[string]string{}
	}
	if row.notExecuted && (p.refusal == nil || p.refusal.Answers()) {
		facts[metaOutcome] = outcomeNotExecuted
	}
	if p.refusal != nil && p.refusal.Answers() {
		facts[metaDecided] = "true"
	}
	reason := cmp.Or(string(p.reason), string(p.failure))
	details := []protoadapt.MessageV1{
		&errdetails.ErrorInfo{Reason: strings.ToUpper(reason), Domain: errorDomain, Metadata: facts},
	}
	if len(p.violations) > 0 {
		details = append(details, &errdetails.BadRequest{FieldViolations: p.violations})
	}
	plain := status.New(row.code, p.message)
	detailed, err := plain.WithDetails(details...)
	if err != nil {
		return plain
	}
	return detailed
}

// with returns the problem with one more entry of metadata; empty values are left out.
func (p *problem) with(key, value string) *problem {
	if value == "" {
		return p
	}
	altered := *p
	altered.metadata = maps.Clone(p.metadata)
	if altered.metadata == nil {
		altered.metadata = map[string]string{}
	}
	altered.metadata[key] = value
	return &altered
}

// addReasonTrailer repeats the reason of an error's ErrorInfo in a trailer. err may be nil.
func addReasonTrailer(ctx context.Context, err error) {
	for _, detail := range status.Convert(err).Details() {
		if info, ok := detail.(*errdetails.ErrorInfo); ok {
			_ = grpc.SetTrailer(ctx, metadata.Pairs(connection.ReasonTrailer, info.GetReason())) // the console's calls have no trailers
		}
	}
}
