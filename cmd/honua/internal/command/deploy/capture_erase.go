package deploy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	erasureDone = `Earlier captures are deleted from every member of the cluster.
This command does not reach backups, nodes that were removed, or copies in browsers, proxies and API clients.`
	rowsRemain = `The database still returned matching rows. Check that the DELETE is committed, that standbys and copies have it, and that
materialized views were refreshed afterwards, innermost first. Then run this command again.
If a load has renumbered the rows, the filter may now match other rows: use a column that loads do not change.`
	withdrawAtOnce = `
To withdraw a row at once, even without the database, give its layer a filter on a column that loads do not change:
  "filter": "owner_no <> 17"`
	notCoveredTitle = `
Not covered: these tables of the same database may have copies of the rows, or read them through a function.
To cover them too, add --all-tables.
`
	sharedTitle = `
These environments read a database of the same name, so the erasure also takes their earlier captures and rollback targets:
`
	removedTitle = `
Removed. If you must keep an older backup, restore it only with --without-captures.
`
)

// erasureView is the answer of `capture erase`.
type erasureView struct {
	DryRun bool          `json:"dryRun"`
	Tables []erasedTable `json:"tables"`
	// Removed are the hashes of the captures that are gone. In a dry run, they include those that a read may renew.
	Removed []string `json:"removed"`
	// StillServed are the captures from before the erasure that readers still get.
	StillServed []*view.Capture `json:"stillServed"`
	// OtherEnvironments have a layer of the same id that the erasure does not cover.
	OtherEnvironments []string `json:"otherEnvironments"`
	// NotCovered lists the other captured tables in the same database, whose captures are not erased. Those tables may
	// contain copies of the rows that the user wants to erase.
	NotCovered []erasedTable `json:"notCovered"`

	// environment is the one that the user named.
	environment string
	warnings    []string
}

// erasedTable says what has become of one table.
type erasedTable struct {
	Environment string `json:"environment"`
	Table       string `json:"table"`
	Message     string `json:"message"`
	// AwaitsRefresh means that the table is, or reads from, a materialized view whose rows have not changed since
	// `capture erase` was run. The view may therefore still contain the rows that the user wants to erase.
	AwaitsRefresh bool `json:"awaitsRefresh,omitempty"`
	// Verification is missing for a table that is not covered, and in a dry run.
	Verification *verification `json:"verification,omitempty"`
}

func newCaptureEraseCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	request := &pb.EraseCapturesRequest{}
	command := &cobra.Command{
		Use:   "erase LAYER -e ENVIRONMENT --reason WHY",
		Short: "Forget rows that were deleted from a layer's table",
		Long: `Remove all earlier captures of a layer's present and former tables from every node, together with those
of the views and tables that share their rows. The layer may be disabled or removed. Delete the rows from the database
and refresh its materialized views first: the tables are read again. No rollback or restore serves an earlier capture
afterwards. If other environments would lose captures too, the command is refused without --all-environments.

The command exits with 0 only with evidence that rows are gone, and otherwise with 3. Name the rows with --where: the
filter must have matched a capture, and match none now. Without it, the layer's tables must have other rows than before.`,
		Example: `  honua capture erase owners -e production --where "owner_no = 17" --reason "a request to be forgotten"`,
		Args: func(cmd *cobra.Command, args []string) error {
			if !request.GetDryRun() {
				cli.RequireFlag(cmd, "environment")
			}
			return cobra.ExactArgs(1)(cmd, args)
		},
		PreRunE: func(cmd *cobra.Command, _ []string) error { return ensureEnvironment(s, cmd) },
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("where") && request.GetWhere() == "" { // such as an unset variable in a script
				return errors.New("--where is empty: name the rows that must be gone")
			}
			request.RequestId = write.ID()
			request.Layer = args[0]
			request.Reason = write.Reason
			request.Actor = write.Approver
			return eraseCaptures(cmd.Context(), s, request)
		},
	}
	command.Flags().StringVarP(&request.Environment, "environment", "e", "", "the environment (required; with --dry-run, only if there are several)")
	command.Flags().StringVar(&request.Where, "where", "", "verify that no capture has the rows that this CQL2 filter selects")
	command.Flags().BoolVar(&request.DryRun, "dry-run", false, "only show what would be erased")
	command.Flags().BoolVar(&request.AllTables, "all-tables", false, "also erase the other captured tables of the layer's database")
	command.Flags().BoolVar(&request.AllEnvironments, "all-environments", false, "also delete the captures of other environments with a database of the same name")
	command.Flags().BoolVar(&request.ConfirmRefreshed, "confirm-refreshed", false,
		"confirm that the materialized views were refreshed, although their rows are unchanged")
	write.RequireReason(command)
	write.Register(command.Flags())
	return command
}

func eraseCaptures(ctx context.Context, s *cli.Session, request *pb.EraseCapturesRequest) error {
	answer, err := requestErasure(ctx, s, request)
	if err != nil {
		return err
	}
	shown := newErasureView(request, answer)
	if !shown.DryRun {
		if err := shown.follow(ctx, s, answer); err != nil {
			return err
		}
		if err := shown.verify(ctx, s, request, answer); err != nil {
			return err
		}
	}
	if err := s.Print(shown, shown.print); err != nil {
		return err
	}
	found := shown.environmentsWithRows()
	switch {
	case len(found) > 0:
		return fmt.Errorf("%w: the rows are still captured in %s, so the erasure must be repeated", cli.ErrUnfinished, strings.Join(found, ", "))
	case len(shown.StillServed) > 0:
		return fmt.Errorf("%w: the erasure completes automatically when a new capture is published", cli.ErrUnfinished)
	case shown.lacksEvidence():
		return fmt.Errorf("%w: earlier captures are deleted, but nothing shows that the rows are gone", cli.ErrUnfinished)
	}
	return nil
}

func requestErasure(ctx context.Context, s *cli.Session, request *pb.EraseCapturesRequest) (*pb.EraseCapturesResponse, error) {
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	timeout := s.Flags.ForCall()
	if request.GetWhere() != "" { // the search reads whole captures
		timeout = s.Flags.ForOutcome()
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return c.Erasures().EraseCaptures(ctx, request)
}

func newErasureView(request *pb.EraseCapturesRequest, answer *pb.EraseCapturesResponse) *erasureView {
	v := &erasureView{
		DryRun: request.GetDryRun(), Tables: []erasedTable{}, Removed: []string{}, StillServed: []*view.Capture{},
		OtherEnvironments: append([]string{}, answer.GetOtherEnvironments()...), NotCovered: []erasedTable{},
		environment: request.GetEnvironment(),
	}
	for _, t := range answer.GetNotCovered() {
		v.NotCovered = append(v.NotCovered, erasedTable{Environment: t.GetEnvironment(), Table: t.GetName(), Message: "not covered"})
	}
	for _, t := range answer.GetTables() {
		message := "covered"
		if sameTable(answer.GetNotCovered(), t) != nil {
			message = "only some of its earlier captures are covered"
		}
		if v.DryRun && t.GetSearch() != nil {
			message += "; " + describeSearch(t.GetSearch())
		}
		v.Tables = append(v.Tables, erasedTable{Environment: t.GetEnvironment(), Table: t.GetName(), Message: message})
		v.Removed = append(v.Removed, t.GetFiles()...)
	}
	slices.Sort(v.Removed)
	v.Removed = slices.Compact(v.Removed)
	return v
}

// follow waits for the reads of an erasure, and then for the nodes.
func (v *erasureView) follow(ctx context.Context, s *cli.Session, erasure *pb.EraseCapturesResponse) error {
	index := erasure.GetAppliedIndex()
	err := followTables(ctx, s, "", func(_ context.Context, now *pb.ListCapturedTablesResponse) (bool, error) {
		index = now.GetAppliedIndex()
		for i, erased := range erasure.GetTables() {
			at := slices.IndexFunc(now.GetTables(), func(t *pb.CapturedTable) bool {
				return t.GetEnvironment() == erased.GetEnvironment() && t.GetName() == erased.GetName()
			})
			if at < 0 || !erased.GetReading() || now.GetTables()[at].GetPublished() == nil {
				continue
			}
			t := now.GetTables()[at]
			if t.GetAnswered() < erasure.GetRequest() || (isMoving(answerOf(t)) && answerOf(t).GetDeploymentId() == "") {
				return false, nil
			}
			v.Tables[i].Message = takenOf(t).Message
			v.Tables[i].AwaitsRefresh = t.GetAwaitsRefresh()
		}
		return true, nil
	})
	if err != nil {
		return err
	}
	files, err := s.AwaitRemoval(ctx, "erasing captures", index)
	if err != nil {
		return err
	}
	v.Removed = slices.DeleteFunc(v.Removed, func(hash string) bool {
		return slices.ContainsFunc(files.GetFiles(), func(f *pb.DataFile) bool { return f.GetSha256() == hash && f.GetRemovedAtMs() == 0 })
	})
	for _, c := range files.GetErasedCaptures() {
		at := slices.IndexFunc(v.Tables, func(t erasedTable) bool { return t.Environment == c.GetEnvironment() && t.Table == c.GetTable() })
		if at >= 0 {
			v.StillServed = append(v.StillServed, view.NewCapture(c))
			v.warnings = append(v.warnings, v.Tables[at].warning(c))
		}
	}
	return nil
}

// warning returns advice for the user when readers still get a capture that should have been erased. `served` is that
// capture.
func (t erasedTable) warning(served *pb.Capture) string {
	if !t.AwaitsRefresh {
		return cli.ServedAfterErasure(served)
	}
	return terminal.Line(fmt.Sprintf("%s: table %s has the rows of a materialized view, which have not changed: refresh it, and run "+
		"this command again. If it reads other materialized views, refresh those first. "+
		"If it was refreshed after the rows were deleted, add --confirm-refreshed.", t.Environment, t.Table))
}

func (v *erasureView) print(w io.Writer) error {
	var shared []string
	for _, t := range v.Tables {
		fmt.Fprintln(w, terminal.Line(t.Environment+": "+t.Table+": "+t.Message))
		if t.Environment != v.environment {
			shared = append(shared, t.Environment)
		}
	}
	cli.PrintLines(w, sharedTitle, "  ", slices.Compact(shared))
	title := removedTitle
	summary := erasureDone
	switch {
	case v.DryRun:
		title = "\nWould be removed, except those that still have the table's rows:\n"
		summary = "Nothing was changed."
	case len(v.StillServed) > 0:
		summary = strings.Join(v.warnings, "\n") + withdrawAtOnce
	case len(v.environmentsWithRows()) > 0:
		summary = rowsRemain + withdrawAtOnce
	case v.lacksEvidence():
		summary = "Earlier captures are deleted, but readers may still get the rows." + withdrawAtOnce
	}
	cli.PrintLines(w, title, "  ", v.Removed)
	var others []string
	for _, t := range v.NotCovered {
		others = append(others, t.Environment+": "+t.Table)
	}
	cli.PrintLines(w, notCoveredTitle, "  ", others)
	cli.PrintLines(w, "\nThese environments have a layer of that id, but do not capture the same table. Erase them separately:\n", "  ", v.OtherEnvironments)
	cli.PrintLines(w, "\n", "", v.verdicts())
	_, err := fmt.Fprintf(w, "\n%s\n", summary)
	return err
}
