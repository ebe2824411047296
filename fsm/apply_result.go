package fsm

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Result is the result of a command that was executed.
type Result struct {
	// Index is the raft index at which it was executed.
	Index uint64
	// Refusal is set if it was refused. All other fields are zero then.
	Refusal *Refusal
	// DeploymentID and Environment name what was changed.
	DeploymentID string
	Environment  string
	// Sequence is the environment's sequence after the command.
	Sequence uint64
	// Value depends on the command: a poll generation, an activation index.
	Value uint64
	// Replayed means that the request was executed before, and that this is its first result.
	Replayed bool
	// detail depends on the command, and has an accessor for each meaning.
	detail string
}

// Err returns the refusal as an error, or nil.
func (r Result) Err() error {
	if r.Refusal == nil {
		return nil
	}
	return r.Refusal
}

// TokenID returns the token that a command created or revoked.
func (r Result) TokenID() string { return r.detail }

// CaptureID returns the capture that a command created or decided about.
func (r Result) CaptureID() string { return r.detail }

// Rollback returns the target and the operation of the rollback that a command requested or approved. Both are zero after
// the approval of a deployment.
func (r Result) Rollback() (targetID string, operation uint64) { return r.detail, r.Value }

// EndedPausesOf returns the owners of the pauses that a resume ended.
func (r Result) EndedPausesOf() []string {
	return strings.FieldsFunc(r.detail, func(r rune) bool { return r == '\n' })
}

// EncodeResult returns the form in which a result travels between nodes.
func EncodeResult(r Result) ([]byte, error) {
	return proto.Marshal(resultMessage(r))
}

// DecodeResult reads what EncodeResult wrote.
func DecodeResult(data []byte) (Result, error) {
	m := &pb.CommandResult{}
	if err := proto.Unmarshal(data, m); err != nil {
		return Result{}, fmt.Errorf("a peer's result is not readable: %w", err)
	}
	return resultOf(m), nil
}

func resultMessage(r Result) *pb.CommandResult {
	m := &pb.CommandResult{
		Index: r.Index, DeploymentId: r.DeploymentID, Environment: r.Environment,
		Sequence: r.Sequence, Value: r.Value, Replayed: r.Replayed, Message: r.detail,
	}
	if r.Refusal != nil {
		m.Refusal = string(r.Refusal.Class)
		m.Reason = string(r.Refusal.Reason)
		m.Message = r.Refusal.Message
	}
	return m
}

func resultOf(m *pb.CommandResult) Result {
	r := Result{
		Index: m.GetIndex(), DeploymentID: m.GetDeploymentId(), Environment: m.GetEnvironment(),
		Sequence: m.GetSequence(), Value: m.GetValue(), Replayed: m.GetReplayed(), detail: m.GetMessage(),
	}
	if m.GetRefusal() != "" {
		r.Refusal = &Refusal{Class: Class(m.GetRefusal()), Reason: Code(m.GetReason()), Message: m.GetMessage()}
		r.detail = ""
	}
	return r
}
