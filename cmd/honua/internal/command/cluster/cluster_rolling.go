package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
	"github.com/honua-io/honua-gitops/internal/nodecondition"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// rollingPoll is the time between two looks at the cluster.
const rollingPoll = 250 * time.Millisecond

const rollingLong = `Restart the nodes one at a time, the leader last. --command runs in a shell once for each node, with the node's id in
HONUA_NODE and its host in HONUA_HOST. It must return once the node's process has been restarted.

All nodes must be healthy before each restart. Afterwards, within the time of --within, the node must be running as a
new process, be healthy and have caught up, and the cluster must have a quorum. Otherwise the command stops, and
reports the node, the reason and the remaining steps.

An unresponsive read replica blocks nothing, and is restarted only if you name it. A node that lags, for example for
lack of memory, is restarted first, although it is not healthy.`

// rolling is one rolling restart.
type rolling struct {
	session *cli.Session
	command string
	within  time.Duration
	nodes   []string
}

func newRollingRestartCommand(s *cli.Session) *cobra.Command {
	r := &rolling{session: s}
	command := &cobra.Command{
		Use: "rolling-restart [NODE…] --command COMMAND", Short: "Restart nodes one at a time", Long: rollingLong,
		Example: "  honua cluster rolling-restart --command 'ssh \"$HONUA_HOST\" sudo systemctl restart honua'\n" +
			"  honua cluster rolling-restart node2 --within 5m --command './restart.sh \"$HONUA_NODE\"'",
		Annotations: cli.MarkChangesCluster(),
		RunE: func(cmd *cobra.Command, args []string) error {
			r.nodes = args
			return r.run(cmd.Context())
		},
	}
	command.Flags().StringVar(&r.command, "command", "", "command for sh that restarts a node; HONUA_NODE and HONUA_HOST name the node")
	command.Flags().DurationVar(&r.within, "within", 2*time.Minute, "timeout for a restarted node to become healthy")
	_ = command.MarkFlagRequired("command") // the flag was defined two lines before
	return command
}

// errRolling means that a rolling restart did not reach its end.
var errRolling = errors.New("the rolling restart was aborted")

// errReplicaGone means that there is nothing to restart, as after an autoscaler has removed a replica.
var errReplicaGone = errors.New("this read replica has left or does not respond")

func (r *rolling) run(ctx context.Context) error {
	status, err := r.status(ctx)
	if err != nil {
		return err
	}
	order, err := planRestart(status, r.nodes)
	if err != nil {
		return err
	}
	fmt.Fprintf(r.session.Out, "Restarting %s, one after another\n", strings.Join(order, ", "))
	for i, node := range order {
		begun := time.Now()
		err := r.restart(ctx, node, serverOf(status, node).Voter)
		if errors.Is(err, errReplicaGone) {
			fmt.Fprintf(r.session.Out, "%s is skipped: %v\n", node, err)
			continue
		}
		if err != nil {
			return fmt.Errorf("%w at %s: %w; not begun: %s. Once `honua cluster status` shows all nodes healthy, run it again for those that are left",
				errRolling, node, err, cmp.Or(strings.Join(order[i+1:], ", "), "none"))
		}
		fmt.Fprintf(r.session.Out, "%s was restarted and is healthy, after %.1f s\n", node, time.Since(begun).Seconds())
	}
	return nil
}

// planRestart returns the order of the restarts, or why the first one may not begin.
func planRestart(status view.ClusterStatus, wanted []string) ([]string, error) {
	order, err := restartOrder(status, wanted)
	if err != nil {
		return nil, err
	}
	repairs := len(order) > 0 && lags(serverOf(status, order[0]))
	if problem := unwell(status, repairs); problem != "" {
		return nil, fmt.Errorf("%w: nothing was restarted: %s", errRolling, problem)
	}
	return order, nil
}

// restart restarts one node of a healthy cluster, and waits until the cluster is healthy again.
func (r *rolling) restart(ctx context.Context, node string, voter bool) error {
	ctx, cancel := context.WithTimeout(ctx, r.within)
	defer cancel()
	before, err := r.until(ctx, func(now view.ClusterStatus) string { return unwell(now, lags(serverOf(now, node))) })
	if err != nil {
		return err
	}
	server := serverOf(before, node)
	gone := server == nil || silentReplica(*server)
	if gone && !voter && len(r.nodes) == 0 {
		return errReplicaGone
	}
	if server == nil {
		return errors.New("it is not in the cluster any more")
	}
	host, _, err := net.SplitHostPort(server.GRPCAddress)
	if err != nil {
		return fmt.Errorf("its gRPC address: %w", err)
	}
	command := cli.ShellCommand(ctx, r.command)
	command.Env = append(os.Environ(), "HONUA_NODE="+node, "HONUA_HOST="+host)
	command.Stdout, command.Stderr = r.session.Out, r.session.Err
	if err := command.Run(); err != nil {
		return fmt.Errorf("the command that restarts it: %w", err)
	}
	mark := before.AppliedIndex
	_, err = r.until(ctx, func(now view.ClusterStatus) string {
		after := serverOf(now, node)
		switch {
		case after == nil:
			return "it is not in the cluster any more"
		case silentReplica(*after):
			return "it does not respond"
		case sameProcess(server, after):
			return "it was not restarted: its process is the one from before"
		case after.AppliedIndex < mark:
			return fmt.Sprintf("it is behind: it has applied %d of %d", after.AppliedIndex, mark)
		}
		return unwell(now, lags(server) && !lags(after))
	})
	return err
}

func sameProcess(before, after *view.Server) bool {
	return before.Started != nil && (after.Started == nil || after.Started.Equal(before.Started.Time))
}

// until asks for the cluster's status until problem returns "". If the time is over first, the error has the last
// problem.
func (r *rolling) until(ctx context.Context, problem func(view.ClusterStatus) string) (view.ClusterStatus, error) {
	found := "the cluster did not answer"
	for {
		status, err := r.status(ctx)
		if err == nil {
			found = problem(status)
			if found == "" {
				return status, nil
			}
		} else if ctx.Err() == nil {
			found = err.Error()
		}
		if !clock.Sleep(ctx, rollingPoll) {
			return status, fmt.Errorf("%w after %s: %s", cli.ErrTimeout, r.within, found)
		}
	}
}

func (r *rolling) status(ctx context.Context) (view.ClusterStatus, error) {
	return clusterStatus(ctx, r.session, cli.ReadFlags{Stale: true})
}

// unwell returns the reason why no node may be restarted now, or "". With repairs, the node to restart lags itself, so
// lagging nodes are no reason: they count for the quorum, and no node that is current is stopped.
func unwell(status view.ClusterStatus, repairs bool) string {
	switch {
	case !status.Founded():
		return fmt.Sprintf("there is no cluster yet: %s belongs to none", status.NodeID)
	case !status.Led():
		return fmt.Sprintf("there is no leader: %d voters have to reach each other", status.Quorum)
	}
	for _, server := range status.Servers {
		if silentReplica(server) || (repairs && lags(&server)) {
			continue
		}
		// People restart nodes to put new settings in force. On the way there, the files differ.
		notices := slices.DeleteFunc(slices.Clone(server.Notices), func(n string) bool { return strings.HasPrefix(n, admin.SettingsNotice) })
		if !server.Healthy && (len(notices) > 0 || len(server.Notices) == 0) {
			return server.ID + ": " + cmp.Or(strings.Join(notices, "; "), "not healthy")
		}
	}
	return ""
}

func lags(server *view.Server) bool {
	return server != nil && nodecondition.Condition(server.Condition).Lags()
}

// silentReplica reports whether a node has no vote and does not respond. The quorum does not depend on it.
func silentReplica(server view.Server) bool { return !server.Voter && server.Started == nil }

func serverOf(status view.ClusterStatus, id string) *view.Server {
	for i := range status.Servers {
		if status.Servers[i].ID == id {
			return &status.Servers[i]
		}
	}
	return nil
}

// restartOrder returns the nodes in the order in which they are restarted: first those that lag, then those without a
// vote, then the followers, and last the leader.
func restartOrder(status view.ClusterStatus, wanted []string) ([]string, error) {
	for _, id := range wanted {
		if serverOf(status, id) == nil {
			return nil, fmt.Errorf("there is no node %q in the cluster", id)
		}
	}
	weight := func(s view.Server) int {
		switch {
		case lags(&s):
			return -1
		case s.Leader:
			return 2
		case s.Voter:
			return 1
		}
		return 0
	}
	servers := slices.Clone(status.Servers)
	slices.SortStableFunc(servers, func(a, b view.Server) int { return weight(a) - weight(b) })
	var order []string
	for _, s := range servers {
		if len(wanted) == 0 || slices.Contains(wanted, s.ID) {
			order = append(order, s.ID)
		}
	}
	return order, nil
}
