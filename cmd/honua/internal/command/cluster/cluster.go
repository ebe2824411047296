package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/dustin/go-humanize/english"
	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// NewClusterCommand returns `honua cluster`.
func NewClusterCommand(s *cli.Session) *cobra.Command {
	return cli.NewGroup("cluster", "Create a cluster, and show and change its members",
		cli.Offline(newClusterInitCommand(s), "context", "timeout"),
		newClusterApplyCommand(s),
		cli.Offline(newClusterAddNodeCommand(s)),
		newClusterStatusCommand(s),
		newClusterMembersCommand(s),
		newClusterJoinCommand(s),
		newClusterRemoveCommand(s),
		newClusterTransferCommand(s),
		newOKToStopCommand(s),
		newRollingRestartCommand(s),
		newFinishUpgradeCommand(s),
		newGossipKeyCommand(s),
		newClusterSnapshotCommand(s),
		cli.Offline(newClusterRecoverCommand(s)),
		cli.Offline(newClusterRejoinCommand(s)),
	)
}

// statusView is the output of `cluster status`.
type statusView struct {
	statusWithChanges
	// FailureTolerance is how many more voters may fail. It is nil unless a leader has confirmed it.
	FailureTolerance *uint32 `json:"failureTolerance,omitempty"`
}

func newClusterStatusCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	command := &cobra.Command{
		Use:     "status",
		Short:   "Show the members and the recent changes of leader; needs no quorum",
		Example: "  honua cluster status\n  honua cluster status -o json | jq -r .leaderId",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			answer, err := cli.GetStatus(cmd.Context(), s, read)
			if errors.Is(err, client.ErrNoLeader) || errors.Is(err, client.ErrTimeout) {
				// Without a leader the status is needed most, so show what one node knows.
				answer, err = cli.GetStatus(cmd.Context(), s, cli.ReadFlags{Stale: true})
			}
			if err != nil {
				return err
			}
			status := statusView{newStatusWithChanges(answer), answer.FailureTolerance}
			return s.Print(status, func(w io.Writer) error {
				cli.PrintLeaderLine(w, status.ClusterStatus)
				if err := serverTable(s, w, status.Servers); err != nil {
					return err
				}
				if tolerance := status.FailureTolerance; tolerance != nil {
					fmt.Fprintf(w, "\nFailure tolerance: %s\n", english.Plural(int(*tolerance), "voter", ""))
				}
				entries := view.NewAttentionEntries(answer.GetAttention().GetEntries())
				cli.PrintLines(w, "", "! ", cli.AttentionLines(entries, false))
				cli.PrintLines(w, "", "- ", cli.AttentionLines(entries, true))
				return printLeaderChanges(w, status.LeaderChanges)
			})
		},
	}
	read.Register(command.Flags())
	return command
}

func clusterStatus(ctx context.Context, s *cli.Session, read cli.ReadFlags) (view.ClusterStatus, error) {
	answer, err := cli.GetStatus(ctx, s, read)
	return view.NewClusterStatus(answer), err
}

func serverTable(s *cli.Session, w io.Writer, servers []view.Server) error {
	const narrow = 8
	t := cli.NewTable(w, s.Columns(narrow, "NODE", "ROLE", s.Paint("HEALTHY"), "GRPC", "HTTP", "APPLIED", "VERSION", "FORMAT",
		"RAFT", "GOSSIP", "INCARNATION", "STATE HASH")...)
	for _, server := range servers {
		applied := "-"
		if server.AppliedIndex > 0 { // unknown for a node that does not respond
			applied = cli.Number(server.AppliedIndex)
		}
		t.Row(s.Columns(narrow, server.ID, cli.Role(server), s.Paint(cli.YesNo(server.Healthy)), server.GRPCAddress, server.HTTPAddress,
			applied, server.Version, cli.Number(uint64(server.Format)),
			server.RaftAddress, server.GossipAddress, server.Incarnation, view.Short(server.StateHash))...)
	}
	return t.Flush()
}

func newClusterMembersCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:     "members",
		Short:   "List the nodes that gossip sees",
		Example: "  honua cluster members",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := listMembers(cmd.Context(), s)
			if err != nil {
				return err
			}
			return s.Print(list, func(w io.Writer) error {
				t := cli.NewTable(w, "NODE", s.Paint("STATUS"), "ADDRESS", "GRPC", "HTTP", "VOTER", "VERSION")
				for _, m := range list.Members {
					t.Row(m.ID, s.Paint(m.Status), m.Address, m.GRPCAddress, m.HTTPAddress, cli.YesNo(m.Voter), m.Version)
				}
				return t.Flush()
			})
		},
	}
}

func listMembers(ctx context.Context, s *cli.Session) (view.MemberList, error) {
	answer, err := pb.NewClusterServiceClient(s).ListMembers(ctx, &pb.ListMembersRequest{})
	return view.NewMemberList(answer.GetMembers()), err
}

func newClusterTransferCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:         "transfer-leader [NODE]",
		Short:       "Transfer leadership to a node, or to a current one with a good disk",
		Example:     "  honua cluster transfer-leader node2",
		Args:        cobra.MaximumNArgs(1),
		Annotations: cli.MarkChangesCluster(),
		RunE: func(cmd *cobra.Command, args []string) error {
			request := &pb.TransferLeadershipRequest{}
			if len(args) == 1 {
				request.Id = args[0]
			}
			answer, err := pb.NewClusterServiceClient(s).TransferLeadership(cmd.Context(), request)
			if err != nil {
				return err
			}
			shown := struct {
				LeaderID string `json:"leaderId"`
				Term     uint64 `json:"term"`
			}{answer.GetLeaderId(), answer.GetTerm()}
			return s.Print(shown, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "%s leads in term %d\n", shown.LeaderID, shown.Term)
				return err
			})
		},
	}
}
