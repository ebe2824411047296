package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newClusterCommand(s *session) *cobra.Command {
	return newGroup("cluster", "Show and change the members of the cluster",
		newClusterStatusCommand(s),
		newClusterMembersCommand(s),
		newClusterJoinCommand(s),
		newClusterRemoveCommand(s),
		newClusterTransferCommand(s),
		newRollingRestartCommand(s),
		newFinishUpgradeCommand(s),
		newGossipKeyCommand(s),
		newClusterSnapshotCommand(s),
		newClusterRecoverCommand(s),
		newClusterRejoinCommand(s),
	)
}

func newClusterStatusCommand(s *session) *cobra.Command {
	var read readFlags
	command := &cobra.Command{
		Use:     "status",
		Short:   "Show the members of the cluster; needs no quorum",
		Example: "  honua cluster status\n  honua cluster status -o json | jq -r .leaderId",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := s.checkFormat(); err != nil {
				return err
			}
			answer, err := getStatus(cmd.Context(), s, read)
			if errors.Is(err, client.ErrNoLeader) || errors.Is(err, client.ErrTimeout) {
				// Without a leader the status is needed most, so show what one node knows.
				answer, err = getStatus(cmd.Context(), s, readFlags{stale: true})
			}
			if err != nil {
				return err
			}
			status := view.NewClusterStatus(answer)
			return s.print(status, func(w io.Writer) error {
				leaderLine(w, status)
				if err := serverTable(s, w, status.Servers); err != nil {
					return err
				}
				entries, err := attentionEntries(cmd.Context(), s, answer)
				printLines(w, "", "! ", attentionLines(entries, false))
				printLines(w, "", "- ", attentionLines(entries, true))
				if err != nil {
					printLines(w, "", "! ", []string{"the environments cannot be read: " + err.Error()})
				}
				return nil
			})
		},
	}
	read.register(command.Flags())
	return command
}

func clusterStatus(ctx context.Context, s *session, read readFlags) (view.ClusterStatus, error) {
	answer, err := getStatus(ctx, s, read)
	return view.NewClusterStatus(answer), err
}

func getStatus(ctx context.Context, s *session, read readFlags) (status *pb.GetStatusResponse, err error) {
	err = s.call(ctx, func(ctx context.Context, c *client.Client) error {
		status, err = c.Cluster().GetStatus(ctx, &pb.GetStatusRequest{Consistency: read.consistency()})
		return err
	})
	if err == nil && !view.NewClusterStatus(status).Led() {
		return anyLed(ctx, s, status), nil
	}
	return status, err
}

// anyLed is called if one node knows no leader. It asks the other nodes of --address, because that node may have been
// removed or cut off while the cluster works.
func anyLed(ctx context.Context, s *session, status *pb.GetStatusResponse) *pb.GetStatusResponse {
	target, err := s.target()
	if err != nil || len(target.Addresses) < 2 {
		return status
	}
	for _, address := range target.Addresses {
		other, err := statusOf(ctx, s, address)
		if err == nil && view.NewClusterStatus(other).Led() {
			return other
		}
	}
	return status
}

// statusOf asks the node at an address for the status of the cluster.
func statusOf(ctx context.Context, s *session, address string) (*pb.GetStatusResponse, error) {
	c, err := s.clientOf([]string{address})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	return c.Cluster().GetStatus(ctx, &pb.GetStatusRequest{Consistency: pb.Consistency_CONSISTENCY_STALE})
}

// statusTimeout limits the time in which one node has to answer.
const statusTimeout = 2 * time.Second

func leaderLine(w io.Writer, status view.ClusterStatus) {
	switch {
	case status.Starting():
		fmt.Fprintf(w, "STARTING: %s has not read its Raft log yet\n\n", status.NodeID)
	case !status.Founded():
		fmt.Fprintf(w, "NO CLUSTER YET: %s belongs to none\n\n", status.NodeID)
	case !status.Led():
		fmt.Fprintf(w, "NO LEADER: %d voters have to reach each other; nodes serve what they have\n\n", status.Quorum)
	default:
		fmt.Fprintf(w, "Leader %s, term %d, quorum %d, format %d, answered by %s at index %d\n\n",
			status.LeaderID, status.Term, status.Quorum, status.Format, status.NodeID, status.AppliedIndex)
	}
}

func serverTable(s *session, w io.Writer, servers []view.Server) error {
	const narrow = 8
	t := newTable(w, s.columns(narrow, "NODE", "ROLE", s.paint("HEALTHY"), "GRPC", "HTTP", "APPLIED", "VERSION", "FORMAT",
		"RAFT", "GOSSIP", "INCARNATION", "STATE HASH")...)
	for _, server := range servers {
		t.row(s.columns(narrow, server.ID, role(server), s.paint(yesNo(server.Healthy)), server.GRPCAddress, server.HTTPAddress,
			number(server.AppliedIndex), server.Version, number(uint64(server.Format)),
			server.RaftAddress, server.GossipAddress, server.Incarnation, view.Short(server.StateHash))...)
	}
	return t.flush()
}

func role(server view.Server) string {
	switch {
	case server.Leader:
		return "leader"
	case server.Voter:
		return "voter"
	}
	return "learner"
}

func newClusterMembersCommand(s *session) *cobra.Command {
	return &cobra.Command{
		Use:     "members",
		Short:   "List the nodes that gossip sees",
		Example: "  honua cluster members",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := s.checkFormat(); err != nil {
				return err
			}
			list, err := listMembers(cmd.Context(), s)
			if err != nil {
				return err
			}
			return s.print(list, func(w io.Writer) error {
				t := newTable(w, "NODE", s.paint("STATUS"), "ADDRESS", "GRPC", "HTTP", "VOTER", "VERSION")
				for _, m := range list.Members {
					t.row(m.ID, s.paint(m.Status), m.Address, m.GRPCAddress, m.HTTPAddress, yesNo(m.Voter), m.Version)
				}
				return t.flush()
			})
		},
	}
}

func listMembers(ctx context.Context, s *session) (list view.MemberList, err error) {
	err = s.call(ctx, func(ctx context.Context, c *client.Client) error {
		answer, err := c.Cluster().ListMembers(ctx, &pb.ListMembersRequest{})
		list = view.NewMemberList(answer.GetMembers())
		return err
	})
	return list, err
}

func newClusterTransferCommand(s *session) *cobra.Command {
	return &cobra.Command{
		Use:         "transfer-leader [NODE]",
		Short:       "Transfer leadership to a node, or to the most up-to-date one",
		Example:     "  honua cluster transfer-leader node2",
		Args:        cobra.MaximumNArgs(1),
		Annotations: markChangesCluster(),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := s.checkFormat(); err != nil {
				return err
			}
			request := &pb.TransferLeadershipRequest{}
			if len(args) == 1 {
				request.Id = args[0]
			}
			var answer *pb.TransferLeadershipResponse
			err := s.call(cmd.Context(), func(ctx context.Context, c *client.Client) (err error) {
				answer, err = c.Cluster().TransferLeadership(ctx, request)
				return err
			})
			if err != nil {
				return err
			}
			shown := struct {
				LeaderID string `json:"leaderId"`
				Term     uint64 `json:"term"`
			}{answer.GetLeaderId(), answer.GetTerm()}
			return s.print(shown, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "%s leads in term %d\n", shown.LeaderID, shown.Term)
				return err
			})
		},
	}
}

// errNotConfirmed means that the operator did not answer yes.
var errNotConfirmed = errors.New("not done: it was not confirmed")
