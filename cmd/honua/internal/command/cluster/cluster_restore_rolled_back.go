package cluster

import (
	"context"
	"fmt"
	"io"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// warnOfRolledBack names the active versions of a backup that the cluster has rolled back. If it cannot find out, it says so.
func warnOfRolledBack(ctx context.Context, s *cli.Session, file io.Reader) {
	if err := findRolledBack(ctx, s, file); err != nil {
		fmt.Fprintf(s.Err, "Warning: not checked whether a version of the backup was rolled back: %s\n", terminal.Sanitize(err.Error()))
	}
}

func findRolledBack(ctx context.Context, s *cli.Session, file io.Reader) error {
	saved, err := fsm.ReadBackup(file, func(string, int64, io.Reader) error { return nil })
	if err != nil {
		return err
	}
	for env := range saved.Environments() {
		if env.Active == nil {
			continue
		}
		response, err := pb.NewEnvironmentServiceClient(s).GetEnvironment(ctx, &pb.GetEnvironmentRequest{Name: env.Name, Digest: env.Active.Digest})
		if err != nil && fsm.Code(client.ReasonOf(err)) != fsm.CodeUnknownEnvironment {
			return err
		}
		if response.GetDigestRolledBack() {
			warning := fmt.Sprintf("%s will serve %s (commit %.7s) again, although it was rolled back", env.Name, env.Active.DeploymentID, env.Active.Commit)
			fmt.Fprintf(s.Err, "Warning: %s\n", terminal.Sanitize(warning))
		}
	}
	return nil
}
