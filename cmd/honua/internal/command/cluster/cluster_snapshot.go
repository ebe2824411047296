package cluster

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"
	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// snapshotView is the header of a snapshot file.
type snapshotView struct {
	File        string            `json:"file"`
	Format      uint32            `json:"format"`
	StateFormat uint32            `json:"stateFormat"`
	ClusterID   string            `json:"clusterId"`
	ClusterName string            `json:"clusterName"`
	Epoch       uint64            `json:"epoch"`
	Index       uint64            `json:"index"`
	Term        uint64            `json:"term"`
	Time        string            `json:"time"`
	StateHash   string            `json:"stateHash"`
	Size        int64             `json:"size"`
	Records     map[string]uint64 `json:"records"`
	// MissingData are the data files that it does not carry, each with its SHA-256 and its path.
	MissingData []string `json:"missingData,omitempty"`
}

func newClusterSnapshotCommand(s *cli.Session) *cobra.Command {
	return cli.NewGroup("snapshot", "Back up the state of the cluster, and restore it",
		newSnapshotSaveCommand(s), cli.Offline(newSnapshotInspectCommand(s)), newSnapshotRestoreCommand(s))
}

func newSnapshotSaveCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	command := &cobra.Command{
		Use:   "save FILE",
		Short: "Save the whole state to a file",
		Long: `Back up the whole state to a file: settings, history, approvals, the audit log and the retained versions. The file
appears under its name only once it is complete and verified. It contains none of the nodes' secrets, but the whole
configuration, so protect it like the repository.

The command does not replace a backup of another cluster, unless this cluster has restored it.`,
		Example: "  honua cluster snapshot save backup.snap",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := onAnyNode(s, func() error { return saveSnapshot(cmd.Context(), s, args[0], read) }); err != nil {
				return err
			}
			err := inspectSnapshot(s, args[0])
			if errors.Is(err, fsm.ErrSnapshotFormat) {
				err = printLaterSnapshot(s, args[0])
			}
			if err != nil {
				return fmt.Errorf("%s is saved and verified, but its summary was not printed: %w", args[0], err)
			}
			return nil
		},
	}
	read.Register(command.Flags())
	return command
}

// onAnyNode repeats the transfer of a snapshot while nodes refuse it as unavailable, for example because their disks hang.
// The client then opens the stream at the next node, or at the leader. A late refusal is final: that node has waited for a
// leader in vain.
func onAnyNode(s *cli.Session, transfer func() error) error {
	target, err := s.Target()
	if err != nil {
		return err
	}
	start := time.Now()
	for range target.Addresses {
		err := transfer()
		refused := status.Code(err) == codes.Unavailable && client.ReasonOf(err) != "" // a broken connection has no reason
		if !refused || time.Since(start) > s.Flags.ForCall()/2 {
			return err
		}
	}
	return transfer()
}

func saveSnapshot(ctx context.Context, s *cli.Session, path string, read cli.ReadFlags) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
	ctx, extend, cancel := whileProgressing(ctx, s)
	defer cancel()
	stream, err := c.Cluster().SaveSnapshot(ctx, &pb.SaveSnapshotRequest{Consistency: read.Consistency()})
	if err != nil {
		return err
	}
	return durable.Write(path, func(file durable.File) error {
		for {
			part, err := stream.Recv()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				return stalled(ctx, err)
			}
			extend(0)
			if _, err := file.Write(part.GetData()); err != nil {
				return err
			}
		}
		if err := checkSnapshot(file); err != nil {
			return fmt.Errorf("the downloaded backup failed its check, so it was not saved as %s: %w", path, err)
		}
		return checkReplaceable(path, file)
	})
}

// checkSnapshot reads a snapshot again after it was written, so that only a file that can be restored is kept. Of a
// later format it checks only the checksum, so that a nightly job survives an upgrade of the cluster.
func checkSnapshot(file io.ReadSeeker) error {
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	if _, err := fsm.ReadSnapshotInfo(file); !errors.Is(err, fsm.ErrSnapshotFormat) {
		return err
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	return fsm.VerifySnapshot(file, size)
}

// printLaterSnapshot says what is known of a file that checkSnapshot has accepted by its checksum.
func printLaterSnapshot(s *cli.Session, path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	return s.Print(snapshotView{File: path, Size: info.Size(), Records: map[string]uint64{}}, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "%s is intact: %s, in a later format: inspect and restore it with the cluster's version of honua\n",
			path, quantity.Bytes(info.Size()))
		return err
	})
}

// whileProgressing bounds the transfer of a backup, which may have any size. Unless --timeout is given, each call of
// extend grants the usual time again, and some more.
func whileProgressing(ctx context.Context, s *cli.Session) (_ context.Context, extend func(more time.Duration), cancel func()) {
	if s.Flags.Timeout > 0 {
		ctx, cancel = context.WithTimeout(ctx, s.Flags.Timeout)
		return ctx, func(time.Duration) {}, cancel
	}
	ctx, end := context.WithCancelCause(ctx)
	timer := time.AfterFunc(cli.WaitTimeout, func() {
		end(fmt.Errorf("%w: the backup has stopped moving, and the outcome is unknown", cli.ErrTimeout))
	})
	return ctx, func(more time.Duration) { timer.Reset(cli.WaitTimeout + more) }, func() { timer.Stop(); end(nil) }
}

// stalled replaces the error of a call that whileProgressing has ended.
func stalled(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); err != nil && errors.Is(cause, cli.ErrTimeout) {
		return cause
	}
	return err
}

func newSnapshotInspectCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:     "inspect FILE",
		Short:   "Check a snapshot file, and show what is in it; needs no cluster",
		Example: "  honua cluster snapshot inspect backup.snap\n  honua cluster snapshot inspect backup.snap -o json",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return inspectSnapshot(s, args[0])
		},
	}
}

func inspectSnapshot(s *cli.Session, path string) error {
	shown, err := readSnapshotFile(path)
	if err != nil {
		return err
	}
	warnOfMissingData(s, shown)
	return s.Print(shown, func(w io.Writer) error {
		fmt.Fprintf(w, "%s is intact: %s, format %d\n", path, quantity.Bytes(shown.Size), shown.StateFormat)
		cli.PrintField(w, "Cluster", shown.ClusterName+" "+shown.ClusterID)
		cli.PrintField(w, "Time", shown.Time)
		cli.PrintField(w, "Epoch", cli.Number(shown.Epoch))
		cli.PrintField(w, "Index", cli.Number(shown.Index))
		cli.PrintField(w, "Hash", shown.StateHash)
		for _, kind := range slices.Sorted(maps.Keys(shown.Records)) {
			cli.PrintField(w, kind, cli.Number(shown.Records[kind]))
		}
		return nil
	})
}

func warnOfMissingData(s *cli.Session, shown snapshotView) {
	if len(shown.MissingData) > 0 {
		fmt.Fprintf(s.Err, "warning: %s lacks %s, which a restore cannot bring back:\n", shown.File, english.Plural(len(shown.MissingData), "data file", ""))
	}
	for _, file := range shown.MissingData {
		fmt.Fprintln(s.Err, " ", terminal.Sanitize(file))
	}
}

func readSnapshotFile(path string) (snapshotView, error) {
	file, err := os.Open(path)
	if err != nil {
		return snapshotView{}, err
	}
	defer file.Close() //nolint:errcheck // it was only read
	info, err := fsm.ReadSnapshotInfo(file)
	if err != nil {
		return snapshotView{}, fmt.Errorf("%s: %w", path, err)
	}
	var missing []string
	for _, f := range info.MissingData {
		missing = append(missing, f.SHA256+" "+f.Path)
	}
	return snapshotView{
		File: path, Format: info.Format, StateFormat: info.StateFormat, ClusterID: info.ClusterID, ClusterName: info.ClusterName,
		Epoch: info.Epoch, Index: info.Index, Term: info.Term, Time: time.UnixMilli(info.Time).UTC().Format(time.RFC3339),
		StateHash: hex.EncodeToString(info.StateHash[:]), Size: info.Size, Records: info.Records, MissingData: missing,
	}, nil
}
