package client

import (
	"strings"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// verdict says whether to try again after an answer.
type verdict int

const (
	// final means that every node would answer this attempt in the same way.
	final verdict = iota
	// decided means that the cluster gives this answer to every attempt with the same request id.
	decided
	// elsewhere means that the call was not executed, and that another node or a later attempt may execute it.
	elsewhere
	// unclear means that the call may have been executed.
	unclear
	// broken means that the call may have been executed, and that a repetition cannot find it out.
	broken
	// open means that the cluster refuses the request, but may have executed it before. The request is so old that the
	// cluster no longer remembers it.
	open
)

// refused reports whether the cluster refused the call, so that no other attempt follows.
func (v verdict) refused() bool { return v == final || v == decided || v == open }

// judge interprets an answer. Only an ErrorInfo with outcome=not_executed proves that nothing was changed. Without an
// ErrorInfo, codes that a node returns before it proposes anything are final.
func judge(err error) verdict {
	st, _ := status.FromError(err)
	info := errorInfo(st)
	notExecuted := info.GetMetadata()["outcome"] == "not_executed"
	switch st.Code() {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Unknown:
		if notExecuted {
			return elsewhere
		}
		return unclear
	case codes.Internal, codes.DataLoss:
		if notExecuted {
			return final
		}
		return broken
	case codes.ResourceExhausted:
		if notExecuted && reasonIn(info) == "overloaded" {
			return elsewhere
		}
	case codes.FailedPrecondition, codes.Aborted:
		if notExecuted && reasonIn(info) == "not_leader" {
			return elsewhere
		}
	}
	switch {
	case info != nil && !notExecuted:
		return open
	case info.GetMetadata()["decided"] == "true":
		return decided
	}
	return final
}

// errorInfo returns the ErrorInfo of a status, or nil.
func errorInfo(st *status.Status) *errdetails.ErrorInfo {
	for _, detail := range st.Details() {
		if info, ok := detail.(*errdetails.ErrorInfo); ok {
			return info
		}
	}
	return nil
}

// reasonIn returns the reason of an ErrorInfo in lower case, or "".
func reasonIn(info *errdetails.ErrorInfo) string { return strings.ToLower(info.GetReason()) }

// leaderHint returns the address of the leader that an answer names, or "".
func leaderHint(err error) string {
	st, _ := status.FromError(err)
	metadata := errorInfo(st).GetMetadata()
	for _, key := range []string{"leader_address", "leader_grpc_address", "leader"} {
		if metadata[key] != "" {
			return metadata[key]
		}
	}
	return ""
}
