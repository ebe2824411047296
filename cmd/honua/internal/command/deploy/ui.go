package deploy

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// errNoConsole means that the node that answered has no console.
var errNoConsole = errors.New("this node serves no console: set Ui.Enabled or Ui.Address in its settings, or ask another node with --address")

// consoleAddress is the answer of `honua ui`.
type consoleAddress struct {
	URL string `json:"url"`
}

// NewUICommand returns `honua ui`.
func NewUICommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use: "ui", Short: "Print the URL of the web console", Args: cobra.NoArgs,
		Example: "  honua ui\n  xdg-open \"$(honua ui)\"",
		RunE: func(cmd *cobra.Command, _ []string) error {
			status, err := pb.NewClusterServiceClient(s).GetStatus(cmd.Context(), &pb.GetStatusRequest{Consistency: pb.Consistency_CONSISTENCY_STALE})
			if err != nil {
				return err
			}
			if status.GetConsoleUrl() == "" {
				return errNoConsole
			}
			return s.Print(consoleAddress{status.GetConsoleUrl()}, func(w io.Writer) error {
				_, err := fmt.Fprintln(w, status.GetConsoleUrl())
				return err
			})
		},
	}
}
