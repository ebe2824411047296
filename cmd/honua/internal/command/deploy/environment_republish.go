package deploy

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/health/attention"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newEnvironmentRepublishCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	command := &cobra.Command{
		Use:   "republish ENVIRONMENT [LAYER...] --reason WHY",
		Short: "Publish what a rollback or a restore has withheld",
		Long: `A rollback or a restore shows readers no more than they could see before it: a withdrawn column is left out, and a
layer that was removed or filtered stays private. This command publishes those data, for the named layers or for all.
To list them, run honua environment show. Layers that a commit has made private stay private.`,
		Example: `  honua environment republish production buses --reason "the layer was removed by mistake"`,
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			request := &pb.RepublishEnvironmentRequest{
				RequestId: write.ID(), Environment: args[0], Layers: args[1:], Reason: write.Reason, Approver: write.Approver,
			}
			response, err := pb.NewEnvironmentServiceClient(s).RepublishEnvironment(cmd.Context(), request)
			if err != nil {
				return err
			}
			remaining := response.GetEnvironment().GetWithheld()
			return s.Print(view.NewEnvironment(response.GetEnvironment()), func(w io.Writer) error {
				line := args[0] + " withholds nothing any more"
				if len(remaining) > 0 {
					line = args[0] + " still withholds " + attention.DescribeWithheld(remaining)
				}
				_, err := fmt.Fprintln(w, terminal.Line(line))
				return err
			})
		},
	}
	write.RequireReason(command)
	write.Register(command.Flags())
	return command
}

// offerRepublishing asks at a terminal whether to publish what a rollback has withheld. It asks once the rollback is served,
// so that an emergency waits for no answer.
func offerRepublishing(ctx context.Context, s *cli.Session, write *cli.WriteFlags, environment string) error {
	service := pb.NewEnvironmentServiceClient(s)
	response, err := service.GetEnvironment(ctx, &pb.GetEnvironmentRequest{Name: environment})
	withheld := response.GetEnvironment().GetWithheld()
	if err != nil || len(withheld) == 0 || s.Structured() {
		return nil //nolint:nilerr // the rollback has succeeded, and status lists what is withheld
	}
	list := terminal.Line("Withheld, because readers could not see it before the rollback: " + attention.DescribeWithheld(withheld))
	if !s.Interactive || s.Confirm(list+"\nPublish this again?") != nil {
		fmt.Fprintf(s.Err, "%s\nTo publish it: honua environment republish %s --reason WHY\n", list, environment)
		return nil //nolint:nilerr // declining is no failure
	}
	request := &pb.RepublishEnvironmentRequest{Environment: environment, Reason: write.Reason, Approver: write.Approver}
	for _, w := range withheld {
		request.Layers = append(request.Layers, w.GetLayer())
	}
	if _, err := service.RepublishEnvironment(ctx, request); err != nil {
		return cli.Incomplete(err, "the rollback is served, but %s was not published", strings.Join(request.GetLayers(), ", "))
	}
	return nil
}
