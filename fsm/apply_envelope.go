package fsm

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Entry is one committed log entry.
type Entry struct {
	Index uint64
	Term  uint64
	// Data is an encoded Envelope.
	Data []byte
}

// errEnvelope means that a command cannot be encoded.
var errEnvelope = errors.New("the command cannot be encoded")

// Header describes a command: who submits it, when, and under which request id.
type Header struct {
	// Format is the format enabled on the node that creates the command; 0 is format.Initial.
	Format     uint32
	RequestID  string
	IssuedAt   int64
	Proposer   string
	Term       uint64
	ProposedAt int64
	Caller     *pb.Caller
	// Recovery names the cluster's last recovery from a lost majority; empty if there was none.
	Recovery string
}

// Encode returns the log entry of a command.
func Encode(h Header, payload *pb.Payload) ([]byte, error) {
	body, err := proto.MarshalOptions{Deterministic: true}.Marshal(payload)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errEnvelope, err)
	}
	sum := sha256.Sum256(body)
	data, err := proto.Marshal(&pb.Envelope{
		Format:       max(h.Format, format.Initial),
		RequestId:    h.RequestID,
		IssuedAtMs:   h.IssuedAt,
		Checksum:     sum[:],
		Proposer:     h.Proposer,
		Term:         h.Term,
		ProposedAtMs: h.ProposedAt,
		Payload:      body,
		Caller:       h.Caller,
		Recovery:     h.Recovery,
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errEnvelope, err)
	}
	return data, nil
}

// Restamp sets the proposed-at time of an entry, Unix milliseconds. The leader
// does this for commands that other nodes forward. The replicated clock follows
// only the leader's clock, so that another node with a wrong clock cannot
// expire approvals. It appends the field a second time, and protobuf uses the
// last one.
func Restamp(data []byte, proposedAt int64) []byte {
	data = protowire.AppendTag(slices.Clip(data), proposedAtField, protowire.VarintType)
	return protowire.AppendVarint(data, uint64(proposedAt))
}

// proposedAtField is Envelope.proposed_at_ms.
const proposedAtField = 7

// decode decodes and checks an entry. After an error the node must halt, because it must not skip the entry.
func decode(e Entry) (*pb.Envelope, *pb.Payload, error) {
	fatal := func(format string, args ...any) (*pb.Envelope, *pb.Payload, error) {
		return nil, nil, &FatalError{Index: e.Index, Reason: fmt.Sprintf(format, args...)}
	}
	envelope := &pb.Envelope{}
	if err := proto.Unmarshal(e.Data, envelope); err != nil {
		return fatal("it is not a command: %v", err)
	}
	sum := sha256.Sum256(envelope.GetPayload())
	if !bytes.Equal(sum[:], envelope.GetChecksum()) {
		return fatal("its checksum does not match: the log of this node is damaged")
	}
	if envelope.GetFormat() == 0 || envelope.GetFormat() > FormatVersion {
		return fatal("its format is %d, this build knows up to %d: upgrade this node", envelope.GetFormat(), FormatVersion)
	}
	payload := &pb.Payload{}
	if err := proto.Unmarshal(envelope.GetPayload(), payload); err != nil {
		return fatal("its payload is not readable: %v", err)
	}
	if payload.GetCommand() == nil && !envelope.GetIgnorable() {
		return fatal("its payload is of a kind that this build does not know: upgrade this node")
	}
	return envelope, payload, nil
}

// Peek decodes an encoded command without executing it.
func Peek(data []byte) (*pb.Caller, *pb.Payload, error) {
	envelope, payload, err := decode(Entry{Data: data})
	if err != nil {
		return nil, nil, err
	}
	return envelope.GetCaller(), payload, nil
}
