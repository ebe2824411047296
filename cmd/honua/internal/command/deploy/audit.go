package deploy

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// NewAuditCommand returns `honua audit`.
func NewAuditCommand(s *cli.Session) *cobra.Command {
	return cli.NewGroup("audit", "Read the audit log", newAuditListCommand(s), newAuditExportCommand(s), newAuditVerifyCommand(s))
}

func newAuditListCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	var environment string
	var limit uint32
	var ascending bool
	command := &cobra.Command{
		Use:     "list",
		Short:   "List who changed what, when and why, the newest first",
		Example: "  honua audit list -e production\n  honua audit list --limit 0 --ascending -o json > audit.json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			request := &pb.ListAuditRecordsRequest{Environment: environment, Consistency: read.Consistency(), Ascending: ascending}
			list, err := cli.ListAuditRecords(cmd.Context(), s, request, limit)
			if err != nil {
				return err
			}
			return s.Print(list, func(w io.Writer) error { return auditTable(s, w, list.Records) })
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "only what concerns this environment")
	command.Flags().Uint32Var(&limit, "limit", 50, "maximum number of rows; 0 shows all")
	command.Flags().BoolVar(&ascending, "ascending", false, "the oldest first")
	read.Register(command.Flags())
	return command
}

func auditTable(s *cli.Session, w io.Writer, records []view.AuditRecord) error {
	const narrow = 7
	t := cli.NewTable(w, s.Columns(narrow, "SEQ", "AT", "ACTOR", "ACTION", "ENVIRONMENT", "OBJECT", "REASON",
		"DETAIL", "SOURCE", "AUTHENTICATION", "REQUEST", "HASH")...)
	for _, r := range records {
		t.Row(s.Columns(narrow, cli.Number(r.Sequence), cli.UTC(r.At), terminal.Line(r.Actor), r.Action, r.Environment, terminal.Line(r.Object),
			s.Clip(r.Reason, 60), s.Clip(r.Detail, 60), r.Source, r.Authentication, r.RequestID, r.Hash)...)
	}
	return t.Flush()
}
