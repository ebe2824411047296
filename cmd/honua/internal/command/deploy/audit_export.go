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
		Long: `Export the audit log as JSON Lines, oldest first.

To keep a complete archive, run the command with --append every hour. It adds the records that follow the file's last
one, and fails if the cluster's log does not continue from that record.`,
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
	// only on the first record of an export that starts in the middle of the audit log.
	PreviousHash string `json:"previousHash,omitempty"`
}

func exportAudit(ctx context.Context, s *cli.Session, request *pb.ListAuditRecordsRequest) error {
	if err := checkAuditRange(ctx, s, request); err != nil {
		return err
	}
	for record, err := range auditRecords(ctx, s, request) {
		if err == nil {
			err = cli.WriteJSONLine(s.Out, record)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// auditRecords yields the audit records that match `request`, oldest first. It reads them page by page, so that they
// need not all fit into memory.
func auditRecords(ctx context.Context, s *cli.Session, request *pb.ListAuditRecordsRequest) iter.Seq2[exportedRecord, error] {
	request.Ascending = true
	request.PageSize = cli.MaxPage
	return func(yield func(exportedRecord, error) bool) {
		for first := true; first || request.GetPageToken() != ""; first = false {
			page, err := listAudit(ctx, s, request)
			if err != nil {
				yield(exportedRecord{}, err)
				return
			}
			for i, r := range page.GetRecords() {
				record := exportedRecord{AuditRecord: view.NewAuditRecord(r)}
				if first && i == 0 {
					record.PreviousHash = page.GetPreviousHash()
				}
				if !yield(record, nil) {
					return
				}
			}
			request.PageToken = page.GetNextPageToken()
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

// checkAuditRange returns an error if the records after request.AfterSequence are no longer all retained, or if the
// audit log ends before that sequence number. The node checks this too, but cannot name the remedy for the CLI.
func checkAuditRange(ctx context.Context, s *cli.Session, request *pb.ListAuditRecordsRequest) error {
	after := request.GetAfterSequence()
	if after == 0 {
		return nil
	}
	first, last, err := retainedAudit(ctx, s, request.GetConsistency())
	switch {
	case err != nil:
		return err
	case first > after+1:
		return fmt.Errorf("the records %d to %d are not kept any more: export without --after", after+1, first-1)
	case after > last:
		return fmt.Errorf("the audit log ends with record %d, before record %d: this is another cluster, or it was restored "+
			"from a backup; export to a new file without --after", last, after)
	}
	return nil
}
