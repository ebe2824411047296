package deploy

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"
	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/validation"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// These are the limits of one import, because it has to fit into one entry of
// the log.
const (
	maxImported      = 500
	maxImportedBytes = 192 << 10
)

// importedView is the answer of an import.
type importedView struct {
	Environment    string               `json:"environment"`
	Records        int                  `json:"records"`
	Imported       uint32               `json:"imported"`
	DeployedCommit string               `json:"deployedCommit"`
	Next           string               `json:"next"`
	AppliedIndex   uint64               `json:"appliedIndex"`
	Warnings       []validation.Problem `json:"warnings"`
}

func newEnvironmentImportCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	command := &cobra.Command{
		Use:   "import FILE",
		Short: "Add the deployments of a state file to the history",
		Long: `Import deployment history from a state file: an {environment}.json written by another server, from a backup, or by
hand. The deployments are marked as imported, and sort before all others. Known deployments are left unchanged, and so
is what the cluster serves.

If the file names another deployed commit than the one that the cluster serves, the command says what to do.`,
		Example: "  honua environment import /var/honua/backups/deployments/production-20251023.json",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return importFile(cmd.Context(), s, args[0], write)
		},
	}
	write.Register(command.Flags())
	return command
}

func importFile(ctx context.Context, s *cli.Session, path string, write cli.WriteFlags) error {
	content, err := cli.ReadInput(path)
	if err != nil {
		return fmt.Errorf("the state file cannot be read: %w", err)
	}
	file, problems := parser.ParseStateFile(parser.File{Path: path, Content: content})
	if model.HasErrors(problems) {
		return refuseFile(s, problems)
	}
	sum := sha256.Sum256(content)
	request := &pb.ImportEnvironmentRequest{
		RequestId: write.ID(), Environment: file.Environment, Source: filepath.Base(path), SourceDigest: hex.EncodeToString(sum[:]),
		DeployedCommit: file.DeployedCommit, Actor: write.Approver, Deployments: importRecords(file.Deployments),
	}
	answer, err := pb.NewEnvironmentServiceClient(s).ImportEnvironment(ctx, request)
	if err != nil {
		return err
	}
	shown := importedView{
		Environment: file.Environment, Records: len(file.Deployments), Imported: answer.GetImported(), DeployedCommit: file.DeployedCommit,
		Next: afterImport(file.DeployedCommit, answer.GetEnvironment()), AppliedIndex: answer.GetAppliedIndex(), Warnings: validation.Problems(problems),
	}
	printReasons(ctx, s, view.NewDeployment(answer.GetEnvironment().GetCurrentDeployment()))
	return s.Print(shown, func(w io.Writer) error { return printImported(w, shown) })
}

// refuseFile prints the problems of a state file, and returns an error that
// says that nothing was imported.
func refuseFile(s *cli.Session, problems []model.Problem) error {
	for _, p := range problems {
		text := p.Error()
		if p.Severity != model.Error {
			text += " (" + p.Severity.String() + ")"
		}
		fmt.Fprintln(s.Err, terminal.Sanitize(text))
	}
	return errors.New("the state file is not valid; nothing was imported")
}

// importRecords returns the newest records, as many as fit into one entry of
// the log.
func importRecords(found []parser.StateDeployment) []*pb.Deployment {
	var records []*pb.Deployment
	size := 0
	for _, d := range found {
		size += 96 + len(d.ID) + len(d.Commit) + len(d.Branch) + len(d.Author) + len(d.Message) + len(d.InitiatedBy) + len(d.ErrorMessage)
		if len(records) == maxImported || size > maxImportedBytes {
			break
		}
		records = append(records, &pb.Deployment{
			Id: d.ID, Commit: d.Commit, Branch: d.Branch, Author: d.Author, Message: d.Message, State: view.State(d.State),
			StartedAt: moment(d.StartedAt), CompletedAt: moment(d.CompletedAt), InitiatedBy: d.InitiatedBy, ErrorMessage: d.ErrorMessage,
		})
	}
	return records
}

func moment(at time.Time) *timestamppb.Timestamp {
	if at.IsZero() {
		return nil
	}
	return timestamppb.New(at)
}

// afterImport returns the next step for the operator, because an import deploys
// nothing.
func afterImport(commit string, e *pb.Environment) string {
	name := e.GetName()
	switch {
	case commit == "":
		return ""
	case holds(e, commit):
		return "nothing: " + servesFilesOf(e, commit)
	case e.GetCurrentDeployment().GetState() == pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL && strings.HasPrefix(e.GetCurrentDeployment().GetCommit(), commit):
		return "honua deployment approve " + e.GetCurrentDeployment().GetId()
	case strings.HasPrefix(e.GetLatestCommit(), commit):
		return fmt.Sprintf("honua environment sync %s: %s is the head of %s and not served yet", name, view.Short(commit), e.GetBranch())
	case e.GetDeployedCommit() == "":
		return fmt.Sprintf("%s serves nothing yet, and the state file names %s: honua environment sync %s deploys the head of %s; "+
			"to serve that commit instead, undo the later ones with git revert", name, view.Short(commit), name, e.GetBranch())
	default:
		return fmt.Sprintf("%s serves %s, but the state file names %s: to serve that commit again, undo the later ones with git revert",
			name, view.Short(e.GetDeployedCommit()), view.Short(commit))
	}
}

func printImported(w io.Writer, v importedView) error {
	for _, p := range v.Warnings {
		fmt.Fprintln(w, terminal.Sanitize(model.Problem{File: p.File, Line: p.Line, Column: p.Column, Field: p.Field, Message: p.Message}.Error())+" (warning)")
	}
	fmt.Fprintf(w, "%s: %d of %s imported", v.Environment, v.Imported, english.Plural(v.Records, "record", ""))
	if left := v.Records - int(v.Imported); left > 0 {
		fmt.Fprintf(w, "; %d known already, or beyond the history limit", left)
	}
	cli.Newline(w)
	if v.Next != "" {
		_, err := fmt.Fprintf(w, "Next: %s\n", terminal.Sanitize(v.Next))
		return err
	}
	return nil
}
