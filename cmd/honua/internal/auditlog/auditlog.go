// Package auditlog reads and verifies exports of the audit log, without a cluster.
//
// An export has one JSON object on each line. The package computes the record hash as docs/reference/api.md defines
// it. It deliberately shares no code with the state machine, so that it is an independent check.
package auditlog

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"time"
)

// Record is one line of an export.
type Record struct {
	Sequence, Index                             uint64
	At                                          time.Time
	Actor, Authentication, Source               string
	Action, Environment, Object, Reason, Detail string
	RequestID                                   string
	// Hash is hexadecimal. PreviousHash is set only on the first line of an export that starts in the middle of the audit log.
	Hash, PreviousHash string
}

// hashAfter returns the hash that r must have if `previous` is the hash of the record before it.
func (r Record) hashAfter(previous string) string {
	var at int64
	if !r.At.IsZero() {
		at = r.At.UnixMilli()
	}
	b, err := hex.DecodeString(previous)
	if err != nil || len(b) != sha256.Size {
		return ""
	}
	for _, n := range []uint64{r.Sequence, r.Index, uint64(at)} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	texts := []string{r.Actor, r.Authentication, r.Source, r.Action, r.Environment, r.Object, r.Reason, r.Detail, r.RequestID}
	for _, text := range texts {
		b = binary.BigEndian.AppendUint32(b, uint32(len(text)))
		b = append(b, text...)
	}
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

// The reasons why a record does not continue a chain.
var (
	ErrSequence = errors.New("records are missing or out of order")
	errHash     = errors.New("its hash does not fit its content and the record before it")
)

// Chain verifies the hash chain of an export, one record at a time. Its zero value is an empty chain.
type Chain struct {
	// First and Last are the sequence numbers of the first and the last record. They are 0 in an empty chain.
	First, Last uint64
	// Anchor is the hash of the record that precedes First. It is empty if the export omits that hash, in which case the
	// content of the first record cannot be verified.
	Anchor string
	// Head is the hash of the last record.
	Head string
}

// After returns a chain for verifying the records that follow r. It trusts r itself.
func After(r Record) Chain { return Chain{First: r.Sequence, Last: r.Sequence, Head: r.Hash} }

// Len returns the number of records.
func (c Chain) Len() uint64 {
	if c.Last == 0 {
		return 0
	}
	return c.Last - c.First + 1
}

// Add appends a record, or returns an error that wraps ErrSequence or errHash.
func (c *Chain) Add(r Record) error {
	if c.Last == 0 {
		return c.begin(r)
	}
	if r.Sequence != c.Last+1 {
		return fmt.Errorf("%w: record %d follows record %d", ErrSequence, r.Sequence, c.Last)
	}
	if r.hashAfter(c.Head) != r.Hash || (r.PreviousHash != "" && r.PreviousHash != c.Head) {
		return fmt.Errorf("record %d: %w", r.Sequence, errHash)
	}
	c.Last = r.Sequence
	c.Head = r.Hash
	return nil
}

func (c *Chain) begin(r Record) error {
	anchor := r.PreviousHash
	if r.Sequence == 1 && anchor == "" {
		anchor = hex.EncodeToString(make([]byte, sha256.Size))
	}
	if anchor != "" && r.hashAfter(anchor) != r.Hash {
		return fmt.Errorf("record %d: %w", r.Sequence, errHash)
	}
	*c = Chain{First: r.Sequence, Last: r.Sequence, Anchor: anchor, Head: r.Hash}
	return nil
}
