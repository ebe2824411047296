package deploy

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newEnvironmentEndHoldCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	command := &cobra.Command{
		Use:   "end-hold ENVIRONMENT LAYER... --reason WHY",
		Short: "End the holds of layers without a deployment",
		Long: `End the holds of layers, so that their next change needs no approval because of the refusal. As many people have to
run it as the policy requires for an approval, and the four-eyes rule applies. The refused files and definitions still
need approval if they come back.`,
		Example: `  honua environment end-hold production buses --reason "only the new layer was wrong"`,
		Args:    cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			request := &pb.EndHoldRequest{
				RequestId: write.ID(), Environment: args[0], Layers: args[1:], Reason: write.Reason, Approver: write.Approver,
			}
			response, err := pb.NewEnvironmentServiceClient(s).EndHold(cmd.Context(), request)
			if err != nil {
				return err
			}
			e := view.NewEnvironment(response.GetEnvironment())
			return s.Print(e, func(w io.Writer) error {
				for _, layer := range request.GetLayers() {
					fmt.Fprintf(w, "%s: %s\n", terminal.Line(layer), holdOutcome(e, model.Fold(layer)))
				}
				return nil
			})
		},
	}
	write.RequireReason(command)
	write.Register(command.Flags())
	return command
}

// holdOutcome says whether a layer is still on hold.
func holdOutcome(e view.Environment, layer string) string {
	for _, hold := range e.LayerHolds {
		if hold.Layer == layer {
			return "still on hold, until another approver runs the same command"
		}
	}
	return "no longer on hold"
}

// printHolds prints whether the newest commit is set aside, and the holds of layers.
func printHolds(w io.Writer, e view.Environment) {
	if hold := e.HoldOfLatest(); hold != nil {
		fmt.Fprintf(w, "Set aside: %s: %s\n", view.Short(hold.Commit), terminal.Line(hold.Reason))
		fmt.Fprintf(w, "Next: revert or fix it with a new commit, or honua environment sync %s --lift-hold\n", e.Name)
	}
	for _, hold := range e.LayerHolds {
		fmt.Fprintf(w, "On hold since %s: %s, because %s\n", cli.UTC(hold.Since), terminal.Line(hold.Layer), terminal.Line(hold.Refusal))
		endHold := fmt.Sprintf("honua environment end-hold %s %s --reason WHY", e.Name, terminal.Line(shellWord(hold.Layer)))
		switch {
		case len(hold.EndedBy) > 0:
			fmt.Fprintf(w, "  %s asked to end it. Another approver has to run: %s\n", terminal.Line(strings.Join(hold.EndedBy, ", ")), endHold)
		case hold.Layer == "*":
			fmt.Fprintf(w, "  The refused layers are unknown, so every deployment needs approval until: %s\n", endHold)
		case hold.Dormant:
			fmt.Fprintf(w, "  The newest commit has it as it is served. Its next change needs approval, unless: %s\n", endHold)
		default:
			fmt.Fprintln(w, "  Next: revert the change in Git, or approve a deployment that changes it.")
		}
	}
}

// shellWord quotes the name of a hold that is no layer id, such as "the settings".
func shellWord(name string) string {
	if model.ValidID(name) {
		return name
	}
	return "'" + name + "'"
}
