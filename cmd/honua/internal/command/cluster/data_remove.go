package cluster

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// removedDataView is the answer of `data remove`.
type removedDataView struct {
	SHA256 string `json:"sha256"`
	// Unknown means that the cluster kept no such file.
	Unknown bool `json:"unknown,omitempty"`
	// Remains are the nodes that still have the file. It is empty unless the command did not wait for them.
	Remains []dataRemainsView `json:"remains"`
	// StillServed are the captures from before an erasure that readers still get.
	StillServed []*view.Capture `json:"stillServed,omitempty"`
	// OtherVersions are the files of the same path that the cluster still stores, oldest first.
	OtherVersions []fileVersion `json:"otherVersions,omitempty"`
}

// fileVersion is one stored version of a path.
type fileVersion struct {
	SHA256 string `json:"sha256"`
	Path   string `json:"path"`
	Commit string `json:"commit,omitempty"`
	Served bool   `json:"served"`
}

// notErased is what the command says of the copies that it cannot reach.
const notErased = `This command does not reach:
  the Git repository: rewrite its history, then run this command again, because nodes clone what is there
  nodes that were removed or have expired: delete their data directories
  backups, and what they bring back when they are restored into another cluster
  copies in browsers, proxies and API clients
  blocks of the disks that the file system has not used again yet
`

func newDataRemoveCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	command := &cobra.Command{
		Use: "remove SHA256 --reason REASON", Short: "Take a data file out of the cluster, and refuse it from then on", Args: cobra.ExactArgs(1),
		Long: `Delete a data file that was committed by mistake from every member: from the state, the Raft log, the
snapshots, the folders and the clones, with all old copies. A node that is offline deletes it when it
restarts. The command waits until every node is done, and says where the file still is.

A commit that brings the same file again is refused. A file that is served, deployed or waiting has to be
replaced first. Deployments that had the file cannot be rolled back to any more.

` + notErased,
		Example: `  honua data remove 05c4003cc8cfea672cf3082465b3f2c4c898b2aa8dfba5135c8be291c4458b49 --reason "personal data"`,
		RunE: func(cmd *cobra.Command, args []string) error {
			request := &pb.RemoveDataFileRequest{RequestId: write.ID(), Sha256: args[0], Reason: write.Reason}
			answer, err := pb.NewDataServiceClient(s).RemoveDataFile(cmd.Context(), request)
			if err != nil {
				return err
			}
			return removedData(cmd.Context(), s, args[0], write.Async, answer)
		},
	}
	command.Flags().StringVar(&write.Reason, "reason", "", "why the file is removed (required)")
	command.Flags().StringVar(&write.RequestID, "request-id", "", "request id for retrying a removal whose outcome was unknown")
	command.Flags().BoolVar(&write.Async, "async", false, "return as soon as the file is refused, do not wait for the nodes")
	cli.RequireFlag(command, "reason")
	return command
}

// removedData waits until no member has the file any more, and says what the command cannot reach.
func removedData(ctx context.Context, s *cli.Session, hash string, async bool, removal *pb.RemoveDataFileResponse) (err error) {
	var files *pb.ListDataFilesResponse
	done := "the nodes take it off their disks (honua data list)"
	if async {
		files, _ = s.ListDataFiles(ctx) // the file is removed in any case
	} else {
		done = "no member of the cluster has it any more"
		files, err = s.AwaitRemoval(ctx, "removing "+hash, removal.GetAppliedIndex())
	}
	if err != nil {
		return err
	}
	shown := removedDataView{SHA256: hash, Unknown: removal.GetUnknown(), Remains: remainsOf(files)}
	shown.OtherVersions = otherVersions(files.GetFiles(), hash)
	var served []string
	for _, c := range files.GetErasedCaptures() {
		shown.StillServed = append(shown.StillServed, view.NewCapture(c))
		served = append(served, cli.ServedAfterErasure(c))
	}
	return s.Print(shown, func(w io.Writer) error {
		if shown.Unknown {
			return printUnknownData(ctx, s, w, hash)
		}
		_, err := fmt.Fprintf(w, "Removed %s: it is refused from now on, and %s.\n%s", terminal.Sanitize(hash), done, notErased)
		cli.PrintLines(w, "Earlier captures of the table are removed as soon as they are no longer served:\n", "  ", served)
		printOtherVersions(w, shown.OtherVersions)
		return err
	})
}

func otherVersions(files []*pb.DataFile, hash string) (versions []fileVersion) {
	at := slices.IndexFunc(files, func(f *pb.DataFile) bool { return f.GetSha256() == hash })
	if at < 0 {
		return nil
	}
	byAge := func(a, b *pb.DataFile) int { return cmp.Compare(a.GetCommittedAtMs(), b.GetCommittedAtMs()) }
	for _, f := range slices.SortedStableFunc(slices.Values(files), byAge) {
		if f != files[at] && f.GetPath() == files[at].GetPath() && f.GetRemovedAtMs() == 0 {
			versions = append(versions, fileVersion{SHA256: f.GetSha256(), Path: f.GetPath(), Commit: f.GetCommit(), Served: f.GetServed()})
		}
	}
	return versions
}

func printOtherVersions(w io.Writer, versions []fileVersion) {
	if len(versions) == 0 {
		return
	}
	var commands []string
	for _, v := range versions {
		command := "honua data remove " + v.SHA256 + " --reason WHY"
		switch {
		case v.Served:
			command += "  # served now: replace it first"
		case v.Commit != "":
			command += fmt.Sprintf("  # commit %.7s", v.Commit)
		}
		commands = append(commands, command)
	}
	const title = "\nThe cluster still stores other versions of %s, which a rollback can serve. Remove those that have the same data:\n"
	cli.PrintLines(w, fmt.Sprintf(title, terminal.Sanitize(versions[0].Path)), "  ", commands)
}

// printUnknownData helps to find the right hash. That of a working copy differs if Git changed its line endings.
func printUnknownData(ctx context.Context, s *cli.Session, w io.Writer, hash string) error {
	answer, err := s.ListDataFiles(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "Nothing was removed: the cluster keeps no file with the SHA-256 %s. Such a file is refused from now on.\n"+
		"A working copy may have other line endings than the commit. The cluster keeps these files:\n", terminal.Sanitize(hash))
	return printDataFiles(w, slices.DeleteFunc(newDataView(answer).Files, func(f dataFileView) bool { return f.RemovedAt != "" }))
}
