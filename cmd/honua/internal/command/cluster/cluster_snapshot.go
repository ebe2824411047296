package cluster

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"
	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cluster/backup"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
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
	// laterFormat means that only the file's size and cluster are known.
	laterFormat bool
}

func newClusterSnapshotCommand(s *cli.Session) *cobra.Command {
	return cli.NewGroup("snapshot", "Back up the state of the cluster, and restore it",
		newSnapshotSaveCommand(s), cli.Offline(newSnapshotListCommand(s)), cli.Offline(newSnapshotInspectCommand(s)), newSnapshotRestoreCommand(s))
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
		Use:   "inspect FILE",
		Short: "Check a snapshot file, and show what is in it; needs no cluster",
		Long: `Read a whole backup, check it against its checksum, and show what is in it. FILE is a file, s3://BUCKET/KEY, or - for
standard input.

` + s3Help,
		Example: "  honua cluster snapshot inspect backup.snap\n  honua cluster snapshot inspect s3://gis-backups/manual/honua.snap -o json",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			shown, err := backup.Interruptible(cmd.Context(), func() (snapshotView, error) {
				content, err := openBackup(cmd.Context(), s, args[0])
				if err != nil {
					return snapshotView{}, err
				}
				defer content.Close()
				return readSnapshot(args[0], content)
			})
			if err != nil {
				return err
			}
			return printSnapshot(s, shown)
		},
	}
}

func printSnapshot(s *cli.Session, shown snapshotView) error {
	warnOfMissingData(s, shown)
	return s.Print(shown, func(w io.Writer) error {
		verdict := "intact"
		if len(shown.MissingData) > 0 {
			verdict = "incomplete"
		}
		heading := fmt.Sprintf("%s is %s: %s", shown.label(), verdict, quantity.Bytes(shown.Size))
		if shown.laterFormat {
			_, err := fmt.Fprintf(w, "%s, in a later format, so not checked for missing data files: inspect and restore it with the cluster's version of honua\n", heading)
			return err
		}
		fmt.Fprintf(w, "%s, format %d\n", heading, shown.StateFormat)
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
		fmt.Fprintf(s.Err, "warning: %s lacks %s, which a restore cannot bring back:\n", shown.label(), english.Plural(len(shown.MissingData), "data file", ""))
	}
	for _, file := range shown.MissingData {
		fmt.Fprintln(s.Err, " ", terminal.Sanitize(file))
	}
}

// readSnapshot checks a whole backup, which an argument has named.
func readSnapshot(location string, content io.Reader) (snapshotView, error) {
	info, err := fsm.ReadSnapshotInfo(content)
	shown := newSnapshotView(location, backup.Summary{SnapshotInfo: info})
	if err != nil {
		return snapshotView{}, fmt.Errorf("%s: %w", shown.label(), err)
	}
	return shown, nil
}

func newSnapshotView(location string, info backup.Summary) snapshotView {
	if info.LaterFormat {
		return snapshotView{File: location, ClusterID: info.ClusterID, Size: info.Size, Records: map[string]uint64{}, laterFormat: true}
	}
	var missing []string
	for _, f := range info.MissingData {
		missing = append(missing, f.SHA256+" "+f.Path)
	}
	return snapshotView{
		File: location, Format: info.Format, StateFormat: info.StateFormat, ClusterID: info.ClusterID, ClusterName: info.ClusterName,
		Epoch: info.Epoch, Index: info.Index, Term: info.Term, Time: time.UnixMilli(info.Time).UTC().Format(time.RFC3339),
		StateHash: hex.EncodeToString(info.StateHash[:]), Size: info.Size, Records: info.Records, MissingData: missing,
	}
}

func (v snapshotView) label() string { return backupLabel(v.File) }

// backupLabel names the backup of an argument in a sentence.
func backupLabel(location string) string {
	if location == cli.StandardStream {
		return "the piped backup"
	}
	return location
}
