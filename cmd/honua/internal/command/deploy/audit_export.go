package deploy

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newAuditExportCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	var environment, archive string
	var after uint64
	command := &cobra.Command{
		Use:   "export",
		Short: "Export the audit log as JSON Lines, oldest first",
		Long: `Export the audit log as JSON Lines, oldest first. The export includes the records that the nodes have archived, and
names those that no node has.

With --append, the command adds the records that follow the file's last one. It fails if the cluster's log does not
continue from that record.`,
		Example: "  honua audit export --append audit.jsonl\n  honua audit export -e production --after 4711",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if s.Flags.Output != cli.FormatTable && s.Flags.Output != cli.FormatJSON {
				return errors.New("an export is always JSON lines")
			}
			if cmd.Flags().Changed("append") {
				return appendAudit(cmd.Context(), s, archive, read.Consistency())
			}
			return exportAudit(cmd.Context(), s, &pb.ListAuditRecordsRequest{
				Environment: environment, Consistency: read.Consistency(), AfterSequence: after,
			})
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "only what concerns this environment")
	command.Flags().Uint64Var(&after, "after", 0, "only records after this sequence")
	command.Flags().StringVar(&archive, "append", "", "add the new records to this file, which is created if it is missing")
	command.MarkFlagsMutuallyExclusive("append", "environment")
	command.MarkFlagsMutuallyExclusive("append", "after")
	read.Register(command.Flags())
	return command
}

// exportedRecord is one line of an export.
type exportedRecord struct {
	view.AuditRecord
	// PreviousHash is the hash of the preceding audit record, which is needed to verify this record's hash. It is set
	// only on the first record of an export that starts in the middle of the audit log, and on the first after a gap.
	PreviousHash string `json:"previousHash,omitempty"`
}

func exportAudit(ctx context.Context, s *cli.Session, request *pb.ListAuditRecordsRequest) error {
	after := request.GetAfterSequence()
	first, last, err := retainedAudit(ctx, s, request.GetConsistency())
	if err != nil {
		return err
	}
	if after > last { // the node checks this too, but cannot name the remedy for the CLI
		return fmt.Errorf("the audit log ends with record %d, before record %d: this is another cluster, or it was restored "+
			"from a backup; export to a new file without --after", last, after)
	}
	onGap := func(gap view.AuditGap) error {
		if after > 0 { // it continues an earlier export
			return fmt.Errorf("%s: export without --after", gapText(gap))
		}
		s.Warn([]string{gapText(gap)})
		return nil
	}
	for record, err := range auditRecords(ctx, s, request, first, onGap) {
		if err == nil {
			err = cli.WriteJSONLine(s.Out, record)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func gapText(gap view.AuditGap) string {
	return fmt.Sprintf("the records %d to %d are not kept any more", gap.From, gap.To)
}

// auditRecords yields the audit records that match `request`, oldest first: those that the nodes have archived, and
// then those of the state, which start with `retained`. It calls onGap for records that no node has, and ends if that
// returns an error. It reads page by page, so that the records need not all fit into memory.
func auditRecords(
	ctx context.Context, s *cli.Session, request *pb.ListAuditRecordsRequest, retained uint64, onGap func(view.AuditGap) error,
) iter.Seq2[exportedRecord, error] {
	return func(yield func(exportedRecord, error) bool) {
		expected := request.GetAfterSequence() + 1
		startsRun := true
		for segment, err := range auditSegments(ctx, s, request, retained) {
			if err == nil && segment.GetFirstSequence() > expected {
				err = onGap(view.AuditGap{From: expected, To: segment.GetFirstSequence() - 1})
				startsRun = true
			}
			if err != nil {
				yield(exportedRecord{}, err)
				return
			}
			for record := range exportedRecords(segment.GetRecords(), segment.GetPreviousHash()) {
				if !startsRun {
					record.PreviousHash = ""
				}
				startsRun = false
				if !yield(record, nil) {
					return
				}
			}
			expected = segment.GetLastSequence() + 1
		}
	}
}

// exportedRecords converts records, and gives the first one the hash that precedes it.
func exportedRecords(records []*pb.AuditRecord, previousHash string) iter.Seq[exportedRecord] {
	return func(yield func(exportedRecord) bool) {
		for i, r := range records {
			record := exportedRecord{AuditRecord: view.NewAuditRecord(r)}
			if i == 0 {
				record.PreviousHash = previousHash
			}
			if !yield(record) {
				return
			}
		}
	}
}

// auditSegments yields the archived segments, and then each page of the state as one more.
func auditSegments(ctx context.Context, s *cli.Session, request *pb.ListAuditRecordsRequest, retained uint64) iter.Seq2[*auditSegment, error] {
	return func(yield func(*auditSegment, error) bool) {
		archives := &auditArchives{session: s}
		defer archives.close()
		after := request.GetAfterSequence()
		for segment, err := range archives.segments(ctx, request.GetEnvironment(), after, retained) {
			if !yield(segment, err) || err != nil {
				return
			}
			after = segment.GetLastSequence()
		}

		rest := &pb.ListAuditRecordsRequest{
			Environment: request.GetEnvironment(), Consistency: request.GetConsistency(),
			Ascending: true, PageSize: cli.MaxPage, AfterSequence: after,
		}
		if after+1 < retained {
			rest.AfterSequence = 0 // the state may have dropped further records by now
			after = retained - 1
		}
		for more := true; more; more = rest.GetPageToken() != "" {
			page, err := listAudit(ctx, s, rest)
			segment := &auditSegment{Records: page.GetRecords(), PreviousHash: page.GetPreviousHash(), FirstSequence: after + 1}
			for _, r := range page.GetRecords() {
				after = r.GetSequence()
			}
			segment.LastSequence = after
			if !yield(segment, err) || err != nil {
				return
			}
			rest.PageToken = page.GetNextPageToken()
		}
	}
}

func listAudit(ctx context.Context, s *cli.Session, request *pb.ListAuditRecordsRequest) (*pb.ListAuditRecordsResponse, error) {
	return pb.NewAuditServiceClient(s).ListAuditRecords(ctx, request)
}

// retainedAudit returns the sequence numbers of the oldest and the newest audit record that the cluster retains.
func retainedAudit(ctx context.Context, s *cli.Session, consistency pb.Consistency) (first, last uint64, err error) {
	// VerifyAuditChain reads the answering node's local state, so it may miss the newest records. ListAuditRecords
	// honours the requested consistency, so ask it for the newest record too, and take the higher sequence number.
	newest, err := listAudit(ctx, s, &pb.ListAuditRecordsRequest{PageSize: 1, Consistency: consistency})
	if err != nil {
		return 0, 0, err
	}
	chain, err := pb.NewAuditServiceClient(s).VerifyAuditChain(ctx, &pb.VerifyAuditChainRequest{})
	first = chain.GetFirstSequence()
	if chain.GetRecords() > 0 {
		last = first + chain.GetRecords() - 1
	}
	for _, r := range newest.GetRecords() {
		last = max(last, r.GetSequence())
	}
	return first, last, err
}
