package cluster

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// dataView is the answer of `data list`.
type dataView struct {
	MaxBytes int64          `json:"maxBytes"`
	Bytes    int64          `json:"bytes"`
	Files    []dataFileView `json:"files"`
	// Remains are the nodes that still have removed files, or do not answer.
	Remains []dataRemainsView `json:"remains"`
}

type dataRemainsView struct {
	NodeID string   `json:"nodeId"`
	Places []string `json:"places"`
	Error  string   `json:"error,omitempty"`
}

type dataFileView struct {
	SHA256   string `json:"sha256"`
	Size     int64  `json:"size"`
	Path     string `json:"path"`
	Versions uint32 `json:"contents"`
	// Commit is the oldest of the kept versions with the file.
	Commit       string   `json:"commit,omitempty"`
	CommittedAt  string   `json:"committedAt,omitempty"`
	Environments []string `json:"environments"`
	// Nodes are those that have the file.
	Nodes []string `json:"nodes"`
	// RemovedBy, RemovedAt and Reason are set if somebody removed the file.
	RemovedBy string `json:"removedBy,omitempty"`
	RemovedAt string `json:"removedAt,omitempty"`
	Reason    string `json:"reason,omitempty"`
}

// NewDataCommand returns `honua data`.
func NewDataCommand(s *cli.Session) *cobra.Command {
	return cli.NewGroup("data", "Show and remove the data files that came with commits", newDataListCommand(s), newDataRemoveCommand(s))
}

func newDataListCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the data files that the cluster keeps", Args: cobra.NoArgs,
		Long:    "List the data files of the repository that the cluster retains, without duplicates, and those that were removed.",
		Example: "  honua data list\n  honua data list -o json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			answer, err := s.ListDataFiles(cmd.Context())
			if err != nil {
				return err
			}
			list := newDataView(answer)
			return s.Print(list, func(w io.Writer) error {
				if err := printDataFiles(w, list.Files); err != nil {
					return err
				}
				used := quantity.Bytes(list.Bytes) + " of " + quantity.Bytes(list.MaxBytes)
				if _, err := fmt.Fprintf(w, "%s in use (GitOps.Limits.MaxDataBytes)\n", used); err != nil {
					return err
				}
				for _, r := range answer.GetRemains() {
					if _, err := fmt.Fprintln(w, terminal.Sanitize(cli.DescribeRemains(r))); err != nil {
						return err
					}
				}
				return nil
			})
		},
	}
}

func printDataFiles(w io.Writer, files []dataFileView) error {
	t := cli.NewTable(w, "SHA256", "SIZE", "VERSIONS", "PATH", "COMMIT", "DATE", "ENVIRONMENTS", "NODES")
	byAge := func(a, b dataFileView) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(b.CommittedAt, a.CommittedAt))
	}
	for _, f := range slices.SortedStableFunc(slices.Values(files), byAge) {
		path := f.Path
		if f.RemovedAt != "" {
			path += " (removed by " + f.RemovedBy + ": " + f.Reason + ")"
		}
		t.Row(f.SHA256, quantity.Bytes(f.Size), fmt.Sprint(f.Versions), terminal.Sanitize(path), view.Short(f.Commit), f.CommittedAt,
			terminal.Sanitize(strings.Join(f.Environments, ",")), fmt.Sprint(len(f.Nodes)))
	}
	return t.Flush()
}

func remainsOf(answer *pb.ListDataFilesResponse) []dataRemainsView {
	remains := []dataRemainsView{}
	for _, r := range answer.GetRemains() {
		remains = append(remains, dataRemainsView{NodeID: r.GetNodeId(), Places: append([]string{}, r.GetPlaces()...), Error: r.GetError()})
	}
	return remains
}

func newDataView(answer *pb.ListDataFilesResponse) dataView {
	list := dataView{MaxBytes: answer.GetMaxBytes(), Bytes: answer.GetBytes(), Files: []dataFileView{}, Remains: remainsOf(answer)}
	for _, f := range answer.GetFiles() {
		shown := dataFileView{
			SHA256: f.GetSha256(), Size: f.GetSize(), Path: f.GetPath(), Versions: f.GetContents(), RemovedBy: f.GetRemovedBy(), Reason: f.GetReason(),
			Commit: f.GetCommit(), Environments: append([]string{}, f.GetEnvironments()...), Nodes: append([]string{}, f.GetNodes()...),
		}
		if f.GetCommittedAtMs() != 0 {
			shown.CommittedAt = time.UnixMilli(f.GetCommittedAtMs()).UTC().Format(time.RFC3339)
		}
		if f.GetRemovedAtMs() != 0 {
			shown.RemovedAt = time.UnixMilli(f.GetRemovedAtMs()).UTC().Format(time.RFC3339)
		}
		list.Files = append(list.Files, shown)
	}
	return list
}
