package deploy

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/reasons"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// NewCaptureCommand returns `honua capture`.
func NewCaptureCommand(s *cli.Session) *cobra.Command {
	group := cli.NewGroup("capture", "Show captured tables; take, approve, reject, roll back and erase their captures",
		newCaptureListCommand(s),
		newCaptureShowCommand(s),
		newCaptureTakeCommand(s),
		newCaptureApproveCommand(s),
		newCaptureRejectCommand(s),
		newCaptureRollbackCommand(s),
		newCaptureEraseCommand(s),
	)
	group.Long = `A capture is a copy of a database table's rows, which the nodes serve instead of the table. Like a commit, it is
checked before it is published, and can be rolled back.`
	group.Aliases = []string{"captures"}
	return group
}

// capturedTablesView is the answer of `capture list`.
type capturedTablesView struct {
	Tables       []view.CapturedTable `json:"tables"`
	AppliedIndex uint64               `json:"appliedIndex"`
}

func newCaptureListCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	var environment string
	command := &cobra.Command{
		Use:     "list [LAYER]",
		Short:   "List the captured tables, or the history of one layer's table",
		Example: "  honua capture list -e production\n  honua capture list parcels -e production",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return listCapturedTables(cmd.Context(), s, environment, read)
			}
			if err := ensureEnvironment(s, cmd); err != nil {
				return err
			}
			return listCaptures(cmd.Context(), s, &pb.ListCapturesRequest{Environment: environment, Layer: args[0], Consistency: read.Consistency()})
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "only this environment")
	read.Register(command.Flags())
	return command
}

func getCapturedTables(ctx context.Context, s *cli.Session, request *pb.ListCapturedTablesRequest) (*pb.ListCapturedTablesResponse, error) {
	return pb.NewCaptureServiceClient(s).ListCapturedTables(ctx, request)
}

func listCapturedTables(ctx context.Context, s *cli.Session, environment string, read cli.ReadFlags) error {
	answer, err := getCapturedTables(ctx, s, &pb.ListCapturedTablesRequest{Environment: environment, Consistency: read.Consistency(), AskNodes: true})
	if err != nil {
		return err
	}
	shown := capturedTablesView{Tables: []view.CapturedTable{}, AppliedIndex: answer.GetAppliedIndex()}
	for _, t := range answer.GetTables() {
		shown.Tables = append(shown.Tables, view.NewCapturedTable(t))
	}
	return s.Print(shown, func(w io.Writer) error { return printCapturedTables(w, shown.Tables) })
}

func printCapturedTables(w io.Writer, tables []view.CapturedTable) error {
	if len(tables) == 0 {
		_, err := fmt.Fprintln(w, `No table is captured. To capture those of a PostgreSQL data source, add "capture": { "every": "1h" } to it.`)
		return err
	}
	out := cli.NewTable(w, "ENVIRONMENT", "TABLE", "LAYERS", "PUBLISHED", "ROWS", "WAITING", "LAST READ")
	var notes []string
	for _, t := range tables {
		published := ""
		rows := ""
		waiting := ""
		if t.Published != nil {
			published = t.Published.ID
			rows = cli.Number(t.Published.Rows)
		}
		if t.Waiting != nil {
			waiting = t.Waiting.ID + " " + t.Waiting.State
		}
		out.Row(t.Environment, t.Table, cli.Clip(strings.Join(t.Layers, ", "), 40), published, rows, waiting, cli.UTC(t.LastReadAt))
		notes = append(notes, captureNotes(t)...)
	}
	if err := out.Flush(); err != nil {
		return err
	}
	cli.PrintLines(w, "\n", "  ! ", notes)
	return nil
}

func captureNotes(t view.CapturedTable) (notes []string) {
	if t.BehindReason != "" {
		notes = append(notes, t.Table+" is behind its database since "+cli.UTC(t.BehindSince)+": "+strings.ReplaceAll(t.BehindReason, "_", " "))
	}
	if t.ErasurePending {
		notes = append(notes, t.Table+": the published capture is from before an erasure")
	}
	if t.AwaitsRefresh {
		notes = append(notes, t.Table+": refresh its materialized view, or run honua capture erase with --confirm-refreshed")
	}
	switch {
	case t.Unused && (t.AfterRejection || t.AfterRollback):
		notes = append(notes, t.Table+" is not served; if it is again, changed rows need approval")
	case t.Unused:
		notes = append(notes, t.Table+" is not served; its captures are retained for a rollback")
	}
	if t.Waiting != nil && t.Waiting.State == "AwaitingApproval" {
		notes = append(notes, t.Table+": "+heldBack(t.Waiting))
	}
	if t.Failure != "" {
		notes = append(notes, t.Table+" cannot be captured: "+t.Failure)
	}
	if t.Failed != nil {
		notes = append(notes, t.Table+": capture "+t.Failed.ID+" failed: "+t.Failed.Message)
	}
	if len(t.LaggingNodes) > 0 {
		notes = append(notes, t.Table+": the published capture is not served yet by "+strings.Join(t.LaggingNodes, ", "))
	}
	return notes
}

// heldBack says in one line why a capture awaits approval, and what readers get meanwhile.
func heldBack(c *view.Capture) string {
	text := c.Summary
	switch {
	case c.RollbackTo != "":
		text = "rollback to " + c.RollbackTo + ": " + c.Message
	case len(c.Reasons) > 0:
		text = strings.Join(c.Reasons, "; ")
	}
	if c.RemovedFeatures > 0 {
		text += "; deleted rows that are still served: " + cli.Number(c.RemovedFeatures)
	}
	// The risk is explained above.
	others := slices.DeleteFunc(slices.Clone(c.ApprovalReasons), func(code string) bool { return code == "risk" })
	for _, reason := range reasons.ForApproval(others) {
		text += "; " + reason
	}
	if c.RollbackTo == "" && c.Message != "" {
		text += "; " + c.Message
	}
	return text
}

// captureView is the answer of `capture show`. Plan is null if the capture is not retained.
type captureView struct {
	*view.Capture

	Plan *plans.Plan `json:"plan"`
}

func newCaptureShowCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	command := &cobra.Command{
		Use:     "show ID",
		Short:   "Show a capture, and what it changes",
		Example: "  honua capture show production-42-3f9a01b",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			answer, err := getCapture(cmd.Context(), s, args[0], read)
			if err != nil {
				return err
			}
			shown := captureView{Capture: view.NewCapture(answer.GetCapture())}
			if answer.GetPlan() != nil {
				shown.Plan = new(view.NewPlan(answer.GetPlan()))
			}
			return s.Print(shown, func(w io.Writer) error { return printCapture(w, shown) })
		},
	}
	read.Register(command.Flags())
	return command
}

func getCapture(ctx context.Context, s *cli.Session, id string, read cli.ReadFlags) (*pb.GetCaptureResponse, error) {
	return pb.NewCaptureServiceClient(s).GetCapture(ctx, &pb.GetCaptureRequest{Id: id, Consistency: read.Consistency()})
}

func printCapture(w io.Writer, c captureView) error {
	state := c.State
	if c.Live {
		state += ", and served now"
	}
	for _, field := range [][2]string{
		{"Capture", c.ID}, {"Environment", c.Environment}, {"Table", c.Table}, {"State", state}, {"Waits", c.WaitingFor}, {"Message", c.Message},
		{"Taken", cli.UTC(c.TakenAt)}, {"Rows", cli.Number(c.Rows)}, {"SHA-256", c.SHA256}, {"Requested by", strings.Join(c.RequestedBy, ", ")},
		{"Deployment", c.DeploymentID}, {"Rollback to", c.RollbackTo}, {"Compared with", c.BaseID}, {"Risk", c.Risk},
		{"Changes", c.Summary}, {"Approvals", captureApprovals(c.Capture)},
	} {
		cli.PrintField(w, field[0], field[1])
	}
	cli.PrintLines(w, "\nReasons:\n", "  - ", c.Reasons)
	cli.PrintLines(w, "\nProblems:\n", "  - ", c.Problems)
	if c.Plan != nil {
		cli.PrintLines(w, "\nWarnings:\n", "  - ", c.Plan.Warnings)
	}
	if c.State != "AwaitingApproval" {
		return nil
	}
	if c.Plan != nil {
		fmt.Fprint(w, c.Plan.SuggestionsText())
	}
	if c.RemovedFeatures > 0 {
		fmt.Fprintf(w, "\nDeleted rows that are served until this is approved: %s\n", cli.Number(c.RemovedFeatures))
	}
	_, err := fmt.Fprintf(w, "\nThe console shows it on a map. To decide:\n  honua capture approve %s\n  honua capture reject %[1]s --reason WHY\n", c.ID)
	return err
}

func captureApprovals(c *view.Capture) string {
	if c.RequiredApprovers == 0 {
		return ""
	}
	var text strings.Builder
	fmt.Fprintf(&text, "%d of %d (%s)", len(c.Approvals), c.RequiredApprovers, strings.Join(c.ApprovalReasons, ", "))
	for _, a := range c.Approvals {
		text.WriteString("; " + a.Approver)
	}
	if c.Overridden {
		text.WriteString("; overridden")
	}
	return text.String()
}

// printAwaitingCaptures is the part of status about captures that need a decision.
func printAwaitingCaptures(w io.Writer, captures []*view.Capture) {
	if len(captures) > 0 {
		fmt.Fprintln(w, "\nCaptures awaiting approval:")
	}
	for _, c := range captures {
		fmt.Fprintf(w, "  %s  %s  risk %s, %d of %d approvals\n    %s\n    honua capture show %[1]s · honua capture approve %[1]s\n",
			c.ID, terminal.Line(c.Table), c.Risk, len(c.Approvals), c.RequiredApprovers, terminal.Line(heldBack(c)))
	}
}
