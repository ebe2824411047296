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

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/health/nodecondition"
	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/view"
)

// quietWait is how long a rolling restart waits before it says what for.
const quietWait = 15 * time.Second

const rollingLong = `Restart the nodes one at a time, the leader last. --command runs in a shell once for each node, with the node's id in
HONUA_NODE and its host in HONUA_HOST. It must return once the node's process has been restarted.

Before each restart, the command waits until honua cluster ok-to-stop allows it. With one or two voters it warns, and
proceeds once the others have caught up. Afterwards the node must run as a new process, have its vote, have caught up,
and serve each layer that it served before. Otherwise the command stops after --within, and says how to go back.

Nodes that are down or lag are restarted first. An unresponsive read replica is restarted only if you name it.`

// rolling is one rolling restart.
type rolling struct {
	session *cli.Session
	command string
	// restartProcess returns once a node's process has been restarted.
	restartProcess func(context.Context, *view.Server) error
	within         time.Duration
	nodes          []string
	// touched has the nodes for which the command was run.
	touched []string
}

func newRollingRestartCommand(s *cli.Session) *cobra.Command {
	r := &rolling{session: s}
	r.restartProcess = r.runCommand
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
	command.Flags().DurationVar(&r.within, "within", 2*time.Minute, "timeout for a node to become safe to stop, and again for it to return")
	_ = command.MarkFlagRequired("command") // the flag was defined two lines before
	return command
}

// errRolling means that a rolling restart did not reach its end.
var errRolling = errors.New("the rolling restart was aborted")

// errReplicaGone means that there is nothing to restart, as after an autoscaler has removed a replica.
var errReplicaGone = errors.New("this read replica has left or does not respond")

func (r *rolling) run(ctx context.Context) error {
	start, err := observe(ctx, r.session)
	if err != nil {
		return err
	}
	order, err := restartOrder(start, r.nodes)
	if err != nil {
		return err
	}
	fmt.Fprintf(r.session.Out, "Restarting %s, one after another\n", strings.Join(order, ", "))
	for i, node := range order {
		begun := time.Now()
		member, _ := start.Member(node)
		server, baseline, err := r.prepare(ctx, member)
		if errors.Is(err, errReplicaGone) {
			fmt.Fprintf(r.session.Out, "%s is skipped: %v\n", node, err)
			continue
		}
		if err == nil {
			err = r.restart(ctx, server, baseline)
		}
		if err != nil {
			return r.abort(order[i:], err)
		}
		fmt.Fprintf(r.session.Out, "%s was restarted and has caught up, after %.1f s\n", node, time.Since(begun).Seconds())
	}
	return nil
}

// abort returns the error for a failure at the first of the remaining nodes.
func (r *rolling) abort(remaining []string, cause error) error {
	if len(r.touched) == 0 { // a refusal exits with 1, so it does not wrap the timeout
		return fmt.Errorf("%w: nothing was restarted: %s", errRolling, cause.Error())
	}
	back := slices.Clone(r.touched)
	slices.Reverse(back)
	// A node that is cut off comes first in any order, so it would stop each further attempt too.
	skip := ""
	if len(remaining) > 1 {
		skip = fmt.Sprintf("\nIf the restart did not cause this, skip %s: honua cluster rolling-restart %s --command COMMAND",
			remaining[0], strings.Join(remaining[1:], " "))
	}
	return fmt.Errorf("%w at %s: %w; not begun: %s\n"+
		"To go back, restore the previous binary or settings, and run: honua cluster rolling-restart %s --command COMMAND\n"+
		"To continue, fix the cause, and run: honua cluster rolling-restart %s --command COMMAND%s",
		errRolling, remaining[0], cause, cmp.Or(strings.Join(remaining[1:], ", "), "none"),
		strings.Join(back, " "), strings.Join(remaining, " "), skip)
}

// prepare waits until a node may be stopped, and returns what its restart is compared with.
func (r *rolling) prepare(ctx context.Context, node stopcheck.Member) (server *view.Server, baseline layerBaseline, err error) {
	ctx, cancel := context.WithTimeout(ctx, r.within)
	defer cancel()
	optional := !node.Voter && !node.AwaitsVote && len(r.nodes) == 0
	var verdict stopcheck.Verdict
	mayStop := func(now observation) error {
		server = serverOf(now.status, node.ID)
		verdict = now.Check(node.ID)
		if optional && (server == nil || server.Started == nil) {
			return errReplicaGone
		}
		if !verdict.OK() && verdict.Reason != stopcheck.TooFewVoters {
			return errors.New(explainVerdict(node.ID, verdict))
		}
		return nil
	}
	err = r.until(ctx, func(now observation) (err error) {
		if err = mayStop(now); err == nil {
			baseline, err = r.probeBaseline(ctx, server)
		}
		return err
	})
	if err == nil {
		err = r.until(ctx, mayStop) // probes can take seconds, in which another node may have failed
	}
	if err == nil && !verdict.OK() {
		fmt.Fprintf(r.session.Err, "warning: %s. No changes are possible while it restarts\n", explainVerdict(node.ID, verdict))
	}
	return server, baseline, err
}

// runCommand runs the operator's command for a node.
func (r *rolling) runCommand(ctx context.Context, server *view.Server) error {
	host, _, err := net.SplitHostPort(server.GRPCAddress)
	if err != nil {
		return fmt.Errorf("the gRPC address of %s: %w", server.ID, err)
	}
	r.touched = append(r.touched, server.ID)
	command := cli.ShellCommand(ctx, r.command)
	command.Env = append(os.Environ(), "HONUA_NODE="+server.ID, "HONUA_HOST="+host)
	command.Stdout = r.session.Out
	command.Stderr = r.session.Err
	if err := command.Run(); err != nil {
		return fmt.Errorf("the command that restarts it: %w", err)
	}
	return nil
}

// restart restarts a node, and waits until it is back.
func (r *rolling) restart(ctx context.Context, server *view.Server, baseline layerBaseline) error {
	ctx, cancel := context.WithTimeout(ctx, r.within)
	defer cancel()
	if err := r.restartProcess(ctx, server); err != nil {
		return err
	}
	return r.until(ctx, func(now observation) error {
		if err := checkRejoined(server, now); err != nil {
			return err
		}
		return r.checkLayers(ctx, server.ID, baseline)
	})
}

// checkRejoined returns an error unless a node runs as a new process, and takes its full part in Raft.
func checkRejoined(before *view.Server, now observation) error {
	after := serverOf(now.status, before.ID)
	member, _ := now.Member(before.ID)
	switch {
	case after == nil:
		return errors.New("it is not in the cluster any more")
	case after.Started == nil:
		return errors.New("it does not respond")
	case before.Started != nil && after.Started.Equal(before.Started.Time):
		return errors.New("it was not restarted: its process is the one from before")
	case !now.HasLeader:
		return errors.New("the cluster has no leader")
	case member.AwaitsVote || member.Replication != stopcheck.Current:
		return errors.New("it " + shortcoming(member))
	}
	return nil
}

// until observes the cluster until a check passes, or returns errReplicaGone. A timeout has the last problem.
func (r *rolling) until(ctx context.Context, check func(observation) error) error {
	problem := "the cluster did not respond"
	report := time.Now().Add(quietWait)
	for {
		now, err := observe(ctx, r.session)
		if err == nil {
			err = check(now)
		}
		if err == nil || errors.Is(err, errReplicaGone) {
			return err
		}
		if !clock.Sleep(ctx, pollInterval) { // the last error may only be an effect of the deadline
			return fmt.Errorf("%w after %s: %s", cli.ErrTimeout, r.within, problem)
		}
		problem = err.Error()
		if time.Now().After(report) {
			fmt.Fprintf(r.session.Err, "still waiting: %s\n", problem)
			report = time.Now().Add(quietWait)
		}
	}
}

// restartOrder returns the wanted nodes, or all. Impaired nodes come first, because the others may have to wait for them.
// Then come those without a vote, the followers, and the leader.
func restartOrder(start observation, wanted []string) ([]string, error) {
	if !start.status.Founded() {
		return nil, fmt.Errorf("%w: there is no cluster yet: %s belongs to none", errRolling, start.status.NodeID)
	}
	for _, id := range wanted {
		if verdict := start.Check(id); verdict.Reason == stopcheck.UnknownNode {
			return nil, errors.New(explainVerdict(id, verdict))
		}
	}
	rank := func(s view.Server) int {
		member, _ := start.Member(s.ID)
		return slices.Index([]bool{
			s.Started == nil,
			member.Replication != stopcheck.Current || member.Unavailable,
			nodecondition.Condition(s.Condition).Lags() && !s.Leader,
			!s.Voter,
			!s.Leader,
			s.Leader,
		}, true)
	}
	servers := slices.Clone(start.status.Servers)
	slices.SortStableFunc(servers, func(a, b view.Server) int { return rank(a) - rank(b) })
	var order []string
	for _, s := range servers {
		if len(wanted) == 0 || slices.Contains(wanted, s.ID) {
			order = append(order, s.ID)
		}
	}
	return order, nil
}
