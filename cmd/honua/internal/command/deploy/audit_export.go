package deploy

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newAuditExportCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	var environment string
	var after uint64
	command := &cobra.Command{
		Use:   "export",
		Short: "Export the audit log as JSON Lines, oldest first",
		Long: `Export the audit log as JSON Lines, oldest first. To continue an earlier export, pass the sequence number of its last
line as --after. The command fails if the records in between are no longer retained.`,
		Example: "  honua audit export > audit.jsonl\n  honua audit export --after 4711 >> audit.jsonl",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if s.Flags.Output != cli.FormatTable && s.Flags.Output != cli.FormatJSON {
				return errors.New("an export is always JSON lines")
			}
			return exportAudit(cmd.Context(), s, &pb.ListAuditRecordsRequest{
				Environment: environment, Consistency: read.Consistency(), Ascending: true, PageSize: cli.MaxPage,
			}, after)
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "only what concerns this environment")
	command.Flags().Uint64Var(&after, "after", 0, "only records after this sequence")
	read.Register(command.Flags())
	return command
}

// exportAudit writes the records page by page, so that they never have to fit
// into memory.
func exportAudit(ctx context.Context, s *cli.Session, request *pb.ListAuditRecordsRequest, after uint64) error {
	if err := keptSince(ctx, s, after); err != nil {
		return err
	}
	for first := true; first || request.GetPageToken() != ""; first = false {
		var page *pb.ListAuditRecordsResponse
		err := s.Call(ctx, func(ctx context.Context, c *client.Client) (err error) {
			page, err = c.Audit().ListAuditRecords(ctx, request)
			return err
		})
		if err != nil {
			return err
		}
		if err := exportPage(s, page.GetRecords(), after); err != nil {
			return err
		}
		request.PageToken = page.GetNextPageToken()
	}
	return nil
}

func exportPage(s *cli.Session, records []*pb.AuditRecord, after uint64) error {
	for _, r := range records {
		if r.GetSequence() <= after {
			continue
		}
		if err := cli.WriteJSONLine(s.Out, view.NewAuditRecord(r)); err != nil {
			return err
		}
	}
	return nil
}

// keptSince returns an error if the cluster has already deleted some of the
// records after a sequence number.
func keptSince(ctx context.Context, s *cli.Session, after uint64) error {
	if after == 0 {
		return nil
	}
	return s.Call(ctx, func(ctx context.Context, c *client.Client) error {
		chain, err := c.Audit().VerifyAuditChain(ctx, &pb.VerifyAuditChainRequest{})
		if err == nil && chain.GetFirstSequence() > after+1 {
			return fmt.Errorf("the records %d to %d are not kept any more: export without --after", after+1, chain.GetFirstSequence()-1)
		}
		return err
	})
}
