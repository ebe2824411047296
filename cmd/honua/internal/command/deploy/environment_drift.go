package deploy

import (
	"fmt"
	"io"

	"github.com/dustin/go-humanize/english"
	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// driftView is the answer of `environment drift`.
type driftView struct {
	Environment    string   `json:"environment"`
	Drift          bool     `json:"drift"`
	DeployedCommit string   `json:"deployedCommit"`
	LatestCommit   string   `json:"latestCommit"`
	SyncStatus     string   `json:"syncStatus"`
	Health         string   `json:"health"`
	Findings       []string `json:"findings"`
	// Corrected has the differences that nodes repaired during this check.
	Corrected []string         `json:"corrected"`
	Nodes     []view.NodeDrift `json:"nodes"`
	// Rows does not count as drift.
	Rows *view.RowReport `json:"rows,omitempty"`
}

func newEnvironmentDriftCommand(s *cli.Session) *cobra.Command {
	var exitCode bool
	command := &cobra.Command{
		Use:   "drift ENVIRONMENT",
		Short: "Compare what each node serves with what was deployed, and with Git",
		Long: `Detect drift. Each node compares what it serves, its files and its data sources with what was deployed, and the nodes'
data files are compared with each other. The command reports differences such as an undeployed commit, a node that
serves another version, or a layer whose table was dropped. Nodes repair their own files. Nothing is rolled back.

It also shows the latest findings about the rows of database layers, which do not affect the exit code.`,
		Example: "  honua environment drift production\n  honua environment drift production --exit-code -o json",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			answer, err := pb.NewEnvironmentServiceClient(s).CheckDrift(cmd.Context(), &pb.CheckDriftRequest{Environment: args[0]})
			if err != nil {
				return err
			}
			drift := newDrift(view.NewEnvironment(answer.GetEnvironment()), view.NewNodeDrifts(answer.GetNodes()))
			drift.Rows = view.NewRowReport(answer.GetRows())
			return printDrift(s, drift, exitCode)
		},
	}
	command.Flags().BoolVar(&exitCode, "exit-code", false, "exit with 2 if there is drift")
	return command
}

func newDrift(e view.Environment, nodes []view.NodeDrift) driftView {
	d := driftView{
		Environment: e.Name, DeployedCommit: e.DeployedCommit, LatestCommit: e.LatestCommit,
		SyncStatus: e.SyncStatus, Health: e.Health, Findings: []string{}, Corrected: []string{}, Nodes: nodes,
	}
	if p := e.Planning; p != nil {
		d.found("the newest commit is %s, but the environment serves %s: %s", view.Short(p.Commit), orNothing(view.Short(e.DeployedCommit)), p.Description)
	} else if e.SyncStatus == "OutOfSync" {
		d.found("the newest commit is %s, but the environment serves %s%s", view.Short(e.LatestCommit), orNothing(view.Short(e.DeployedCommit)), whyOutOfSync(e))
	}
	for _, n := range nodes {
		d.node(e, n)
	}
	d.Drift = len(d.Findings) > 0
	return d
}

func (d *driftView) found(format string, args ...any) {
	d.Findings = append(d.Findings, fmt.Sprintf(format, args...))
}

func (d *driftView) node(e view.Environment, n view.NodeDrift) {
	switch {
	case n.Error != "":
		d.found("node %s did not report: %s", n.NodeID, n.Error)
		return
	case n.ActivationIndex != e.ActivationIndex:
		d.found("node %s serves activation %d instead of %d", n.NodeID, n.ActivationIndex, e.ActivationIndex)
	case n.Digest != e.ActiveDigest && n.Digest != "":
		d.found("node %s serves digest %s instead of %s", n.NodeID, view.Short(n.Digest), view.Short(e.ActiveDigest))
	}
	for _, f := range n.Findings {
		text := fmt.Sprintf("node %s: %s %s: %s", n.NodeID, driftObject(f.Kind), f.Object, f.Message)
		if f.Corrected {
			d.Corrected = append(d.Corrected, text)
			continue
		}
		d.Findings = append(d.Findings, text)
	}
}

// driftObject returns the name for the object with this kind of drift.
func driftObject(kind string) string {
	if kind == "source" {
		return "layer"
	}
	return kind
}

// whyOutOfSync returns the reason why Git's newest commit is not deployed, if it is known.
func whyOutOfSync(e view.Environment) string {
	if e.Pause != nil {
		return ": paused" + pauseText(*e.Pause)
	}
	if hold := e.HoldOfLatest(); hold != nil {
		return ": set aside: " + hold.Reason
	}
	if d := e.CurrentDeployment; d != nil && d.Commit == e.LatestCommit {
		return fmt.Sprintf(": %s is %s%s", d.ID, d.State, prefixed(": ", d.ErrorMessage))
	}
	return ""
}

// prefixed puts a prefix before a text, unless the text is empty.
func prefixed(prefix, text string) string {
	if text == "" {
		return ""
	}
	return prefix + text
}

func printDrift(s *cli.Session, d driftView, exitCode bool) error {
	err := s.Print(d, func(w io.Writer) error {
		if !d.Drift {
			fmt.Fprintf(w, "%s: no drift, every node serves %s\n", d.Environment, view.Short(d.DeployedCommit))
		} else {
			fmt.Fprintf(w, "%s: %s\n", d.Environment, english.Plural(len(d.Findings), "difference", ""))
		}
		for _, finding := range d.Findings {
			fmt.Fprintf(w, "  - %s\n", terminal.Line(finding))
		}
		for _, corrected := range d.Corrected {
			fmt.Fprintf(w, "  - repaired: %s\n", terminal.Line(corrected))
		}
		printRows(w, d.Rows)
		return nil
	})
	if err == nil && exitCode && d.Drift {
		return cli.ErrPending
	}
	return err
}

func printRows(w io.Writer, rows *view.RowReport) {
	if rows == nil {
		return
	}
	fmt.Fprintf(w, "Database rows: %s", english.Plural(len(rows.Findings), "finding", ""))
	if rows.CheckedAt != nil {
		fmt.Fprintf(w, " as of %s", rows.CheckedAt.UTC().Format("2006-01-02 15:04:05Z"))
	}
	if len(rows.Unread) > 0 {
		fmt.Fprintf(w, "; %s not read yet", english.Plural(len(rows.Unread), "layer", ""))
	}
	fmt.Fprintln(w)
	for _, finding := range rows.Findings {
		fmt.Fprintf(w, "  - %s (%s)\n", terminal.Line(finding.Message), terminal.Line(finding.Code))
	}
}
