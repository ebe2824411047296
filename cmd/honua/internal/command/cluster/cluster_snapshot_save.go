package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"
	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/cluster/backup"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/network/objectstore"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newSnapshotSaveCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	command := &cobra.Command{
		Use:   "save FILE",
		Short: "Save the whole state to a file, to S3 or to standard output",
		Long: `Back up the whole state: settings, history, approvals, the audit log and the retained versions. A backup contains
none of the nodes' secrets, but the whole configuration, so protect it like the repository. It needs the role backup or admin.

FILE is a regular file, s3://BUCKET/KEY, or - for standard output, in which case the summary goes to standard error.
A file or an object appears under its name only once it is whole and verified. It does not replace a backup of another
cluster, unless this cluster has restored it. A backup that lacks a data file is saved as FILE.incomplete, and the
command exits with 1.

` + s3Help,
		Example: `  honua cluster snapshot save backup.snap
  honua cluster snapshot save s3://gis-backups/manual/honua.snap
  honua cluster snapshot save - | honua cluster snapshot inspect -`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			download := func(w io.Writer) error { return downloadSnapshot(ctx, s, read, w) }
			save := func() (snapshotView, error) { return saveToFile(ctx, args[0], download) }
			if args[0] == cli.StandardStream {
				out, err := s.TakeOutput()
				if err != nil {
					return err
				}
				save = func() (snapshotView, error) {
					summary, err := backup.Stream(out, download)
					return newSnapshotView(args[0], summary), err
				}
			}
			saved, err := backup.Interruptible(ctx, save)
			if err != nil {
				return err
			}
			if err := printSnapshot(s, saved); err != nil {
				return fmt.Errorf("%s is saved and verified, but its summary was not printed: %w", saved.label(), err)
			}
			if len(saved.MissingData) > 0 {
				return errors.New("the backup is incomplete, because no node has those files: keep the last complete one, and see honua status")
			}
			return nil
		},
	}
	read.Register(command.Flags())
	return command
}

func saveToFile(ctx context.Context, location string, download func(io.Writer) error) (snapshotView, error) {
	store, name, err := fileAt(location)
	if err != nil {
		return snapshotView{}, err
	}
	summary, err := backup.Save(ctx, store, name, download)
	switch {
	case errors.Is(err, objectstore.ErrNotRegular):
		err = fmt.Errorf("%w: name a file, or - for standard output", err)
	case errors.Is(err, backup.ErrOtherCluster):
		err = fmt.Errorf("%w: restore it with honua cluster snapshot restore, or save to another file", err)
	case summary.Incomplete():
		location += backup.IncompleteSuffix
	}
	return newSnapshotView(location, summary), err
}

// downloadSnapshot writes a backup of the cluster. It tries other nodes only until the first part has arrived, because
// what was written cannot be taken back.
func downloadSnapshot(ctx context.Context, s *cli.Session, read cli.ReadFlags, w io.Writer) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
	ctx, extend, cancel := whileProgressing(ctx, s)
	defer cancel()
	var stream grpc.ServerStreamingClient[pb.SaveSnapshotResponse]
	var part *pb.SaveSnapshotResponse
	err = onAnyNode(s, func() (err error) {
		stream, err = c.Cluster().SaveSnapshot(ctx, &pb.SaveSnapshotRequest{Consistency: read.Consistency()})
		if err == nil {
			part, err = stream.Recv()
		}
		return err
	})
	for ; err == nil; part, err = stream.Recv() {
		extend(0)
		if _, err := w.Write(part.GetData()); err != nil {
			return err
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return stalled(ctx, err)
}
