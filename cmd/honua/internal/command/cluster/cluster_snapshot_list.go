package cluster

import (
	"cmp"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cluster/backup"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/network/objectstore"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// snapshotList is the answer of `cluster snapshot list`.
type snapshotList struct {
	Backups []listedSnapshot `json:"backups"`
}

type listedSnapshot struct {
	// File is what inspect and restore take.
	File string `json:"file"`
	// ClusterID is empty if the file cannot be read as a backup.
	ClusterID  string `json:"clusterId"`
	Time       string `json:"time"`
	Size       int64  `json:"size"`
	Incomplete bool   `json:"incomplete"`
}

func newSnapshotListCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "list DIRECTORY",
		Short: "List the backups in a directory or in S3, the newest first; needs no cluster",
		Long: `List the files named *.snap and *.snap.incomplete in a directory, or in s3://BUCKET/PREFIX, the newest first. The command
does not verify them; honua cluster snapshot inspect does.

` + s3Help,
		Example: "  honua cluster snapshot list /var/honua/backups\n  honua cluster snapshot list s3://gis-backups/production -o json",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			store, err := storeAt(args[0])
			if err != nil {
				return err
			}
			backups, err := backup.Interruptible(cmd.Context(), func() ([]backup.Backup, error) {
				if _, isDirectory := store.(objectstore.Directory); isDirectory {
					if _, err := os.Stat(args[0]); err != nil { // a misspelt path must not look like an empty directory
						return nil, err
					}
				}
				return backup.List(cmd.Context(), store)
			})
			if err != nil {
				return err
			}
			list := snapshotList{Backups: []listedSnapshot{}}
			for _, b := range backups {
				list.Backups = append(list.Backups, listedSnapshot{
					File: store.Path(b.Name), ClusterID: b.ClusterID, Time: b.Time.UTC().Format(time.RFC3339), Size: b.Size, Incomplete: b.Incomplete,
				})
			}
			return s.Print(list, list.print)
		},
	}
}

func (l snapshotList) print(w io.Writer) error {
	t := cli.NewTable(w, "TIME", "CLUSTER", "SIZE", "FILE")
	for _, b := range l.Backups {
		t.Row(b.Time, terminal.Sanitize(cmp.Or(b.ClusterID, "unknown")), quantity.Bytes(b.Size), terminal.Sanitize(b.File))
	}
	return t.Flush()
}
