package deploy

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/reasons"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// acceptance has the keys of the explicit reasons that a person accepts. The CLI never adds one without asking.
type acceptance struct{ keys []string }

func (a *acceptance) register(command *cobra.Command) {
	command.Flags().StringArrayVar(&a.keys, "accept", nil, "accept the explicit reason with this `KEY` (review in JSON); repeat it for each")
}

// open returns the explicit reasons of a deployment that are not accepted yet.
func (a *acceptance) open(d *pb.Deployment) []*pb.ApprovalReason {
	return slices.DeleteFunc(slices.Clone(d.GetReview()), func(r *pb.ApprovalReason) bool {
		return !r.GetExplicit() || slices.Contains(a.keys, r.GetKey())
	})
}

// confirm shows the open reasons of a deployment, asks a question, and accepts them if the person agrees.
func (a *acceptance) confirm(s *cli.Session, d *pb.Deployment, question string) error {
	var sentences, keys []string
	for _, reason := range a.open(d) {
		sentences = append(sentences, reason.GetMessage())
		keys = append(keys, reason.GetKey())
	}
	if len(sentences) > 0 {
		fmt.Fprintf(s.Err, "You also accept that:\n%s", reasons.List("  ", sentences))
	}
	if s.Confirm(question) != nil {
		return cli.ErrNotConfirmed
	}
	a.keys = append(a.keys, keys...)
	return nil
}

// ask lets a person at a terminal accept the open reasons of a deployment, if it has any. Without a terminal, the cluster's
// refusal lists them.
func (a *acceptance) ask(ctx context.Context, s *cli.Session, id, question string) error {
	if !s.Interactive {
		return nil
	}
	response, err := pb.NewDeploymentServiceClient(s).GetDeployment(ctx, &pb.GetDeploymentRequest{Id: id})
	if err != nil || len(a.open(response.GetDeployment())) == 0 {
		return err
	}
	return a.confirm(s, response.GetDeployment(), question)
}

// registerLayers adds --layer to a command that refuses a change.
func registerLayers(command *cobra.Command, layers *[]string) {
	command.Flags().StringArrayVar(layers, "layer", nil, "put only this `LAYER` on hold, and not all that differ; repeat it for each")
}
