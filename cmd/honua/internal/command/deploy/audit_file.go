package deploy

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"

	"github.com/gofrs/flock"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/auditlog"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const keepAndStartAnew = "keep the file, and start a new one"

// appendAudit brings the export file at path up to date, by appending the audit records that are newer than the file's
// last record. It writes only records that continue the file's hash chain, so either the file has no gaps or the command
// fails.
func appendAudit(ctx context.Context, s *cli.Session, path string, consistency pb.Consistency) (err error) {
	info, err := os.Stat(path)
	if path == cli.StandardStream || (err == nil && !info.Mode().IsRegular()) {
		return fmt.Errorf("--append needs a regular file, which %s is not: leave it out to write to standard output", path)
	}
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	lock := flock.New(path)
	if runtime.GOOS == "windows" { // there, a lock on the file itself would block this process's writes too
		lock = flock.New(path + ".lock")
	}
	locked, err := lock.TryLock()
	if err != nil {
		return fmt.Errorf("lock %s: %w", path, err)
	}
	if !locked {
		return fmt.Errorf("%s: another export is writing to it", path)
	}
	defer func() { _ = lock.Unlock() }()
	info, err = file.Stat()
	if err != nil {
		return err
	}
	tail, err := auditlog.ReadTail(file, info.Size())
	if err != nil {
		return fmt.Errorf("%s cannot be continued: %w", path, err)
	}
	if err := file.Truncate(tail.End); err != nil {
		return err
	}
	out := bufio.NewWriter(io.NewOffsetWriter(file, tail.End))
	if tail.NeedsNewline {
		fmt.Fprintln(out)
	}
	err = writeAuditAfter(ctx, s, out, tail.Last, consistency)
	err = errors.Join(err, out.Flush(), file.Sync())
	if err == nil {
		return nil
	}
	if last := lastSequenceIn(file); last > tail.Last.Sequence {
		return cli.Incomplete(err, "%s has the records up to %d now, but the export stopped there", path, last)
	}
	return fmt.Errorf("%s: %w", path, err)
}

// lastSequenceIn returns the sequence number of the last complete record of an export, or 0 if that is unknown.
func lastSequenceIn(file *os.File) uint64 {
	info, err := file.Stat()
	if err != nil {
		return 0
	}
	tail, err := auditlog.ReadTail(file, info.Size())
	if err != nil {
		return 0
	}
	return tail.Last.Sequence
}

// writeAuditAfter writes to `out` the audit records that are newer than `known`, the last record of the export file
// that is being continued. `known.Sequence` is 0 for a new file.
func writeAuditAfter(ctx context.Context, s *cli.Session, out io.Writer, known auditlog.Record, consistency pb.Consistency) error {
	first, last, err := retainedAudit(ctx, s, consistency)
	if err != nil {
		return err
	}
	foreign := fmt.Errorf("the cluster's audit log does not have the file's last record, %d, because this is another cluster, "+
		"or it was restored from an older backup: %s", known.Sequence, keepAndStartAnew)
	request := &pb.ListAuditRecordsRequest{Consistency: consistency}
	chain := auditlog.After(known)
	switch {
	case known.Sequence == 0:
		request.AfterSequence, err = skipAuditGaps(ctx, s, first)
		if err != nil {
			return err
		}
	case known.Sequence > last:
		return foreign
	default:
		// Fetch the file's last record again, if the cluster still has it, and compare the hashes. This detects a
		// file from a different audit log even if the cluster has no newer records.
		request.AfterSequence = known.Sequence - 1
	}
	onGap := func(gap view.AuditGap) error {
		if gap.To == known.Sequence {
			return nil
		}
		gap.From = max(gap.From, known.Sequence+1)
		return fmt.Errorf("%s: %s", gapText(gap), keepAndStartAnew)
	}
	listed := uint64(0)
	for record, err := range auditRecords(ctx, s, request, first, onGap) {
		if err != nil {
			return err
		}
		listed++
		if record.Sequence == known.Sequence {
			if record.Hash != known.Hash {
				return foreign
			}
			continue
		}
		if chain.Last != 0 {
			record.PreviousHash = ""
		}
		err = chain.Add(record.forChain())
		switch {
		case errors.Is(err, auditlog.ErrSequence):
			return errAuditHidden
		case err != nil && chain.Last == known.Sequence:
			return foreign
		case err != nil:
			return fmt.Errorf("the cluster's audit log is broken, or was replaced during the export: %w", err)
		}
		if err := cli.WriteJSONLine(out, record); err != nil {
			return err
		}
	}
	if chain.Last < last || (listed == 0 && last > 0) {
		return errAuditHidden
	}
	return nil
}

// skipAuditGaps returns the newest record that no node has, or 0. A new file starts after it, because a file has no gaps.
func skipAuditGaps(ctx context.Context, s *cli.Session, retained uint64) (missing uint64, err error) {
	archives := &auditArchives{session: s}
	defer archives.close()
	expected := uint64(1)
	skipTo := func(first uint64) {
		if first > expected {
			s.Warn([]string{gapText(view.AuditGap{From: expected, To: first - 1}) + ", so the file starts after them"})
			missing = first - 1
		}
	}
	for segment, err := range archives.segments(ctx, "", 0, retained) {
		if err != nil {
			return 0, err
		}
		skipTo(segment.GetFirstSequence())
		expected = segment.GetLastSequence() + 1
	}
	skipTo(retained)
	return missing, nil
}

var errAuditHidden = errors.New("some audit records are hidden from you: --append needs the role viewer in every environment")

func (r exportedRecord) forChain() auditlog.Record {
	record := auditlog.Record{
		Sequence: r.Sequence, Index: r.Index, Actor: r.Actor, Authentication: r.Authentication, Source: r.Source,
		Action: r.Action, Environment: r.Environment, Object: r.Object, Reason: r.Reason, Detail: r.Detail,
		RequestID: r.RequestID, Hash: r.Hash, PreviousHash: r.PreviousHash,
	}
	if r.At != nil {
		record.At = r.At.Time
	}
	return record
}

// verifyAuditFile verifies the hash chain of an exported audit log, without contacting a cluster.
func verifyAuditFile(s *cli.Session, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // it is only read
	chain, err := auditlog.Verify(file)
	shown := view.AuditChain{
		Intact: err == nil, Records: chain.Len(), FirstSequence: chain.First, HeadHash: chain.Head, AnchorHash: chain.Anchor,
	}
	broken, isBroken := errors.AsType[*auditlog.BrokenError](err)
	switch {
	case isBroken:
		shown.BrokenAt = chain.Last + 1
		printErr := s.Print(shown, func(io.Writer) error { return nil })
		return errors.Join(fmt.Errorf("%s: the chain is broken at %w", path, broken), printErr)
	case err != nil:
		return fmt.Errorf("%s: %w", path, err)
	case chain.Len() == 0:
		return fmt.Errorf("%s has no audit records", path)
	case chain.Anchor == "":
		s.Warn([]string{fmt.Sprintf("the content of record %d cannot be verified, because the file lacks the hash before it", chain.First)})
	}
	return printChain(s, shown)
}
