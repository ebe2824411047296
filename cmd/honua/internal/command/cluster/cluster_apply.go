package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/clusterapply"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/clusterdir"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const clusterApplyLong = `Make the machines match a cluster directory. The command inspects every host over SSH, shows a plan, asks, and acts:
it installs nodes, applies shared settings, renews certificates in their last third, updates files, and restarts the
nodes that need it, one at a time. With --binary it also upgrades them. After an interruption, run it again.

Every host checks its new files, ports and binary before any host changes. A node that does not come back gets its
previous files again. The directory's honua.env and its folder files are installed in /etc/honua.

It needs sudo without a password on the hosts, and calls the cluster with the directory's admin certificate.
A conflict, such as a shared setting that somebody has changed in the cluster, stops it before any change.

With NODE, only these nodes change. A stopped or removed node is started only if you name it, and likewise
an edited or disabled unit is restored.`

// clusterApply is one run of `cluster apply`.
type clusterApply struct {
	session *cli.Session
	applyFlags
	path, ssh, binary, reason string
	within                    time.Duration
	request                   clusterapply.Request

	dir   *clusterdir.Dir
	fleet *clusterapply.Fleet
	// wanted has the directory's shared settings, and facts what the last survey found.
	wanted *pb.Settings
	facts  *clusterapply.Facts
}

// clusterApplyView is the output of `cluster apply`. After a run, its findings are those that remain.
type clusterApplyView struct {
	clusterapply.Plan
	Applied bool `json:"applied"`
}

func newClusterApplyCommand(s *cli.Session) *cobra.Command {
	a := &clusterApply{session: s}
	command := &cobra.Command{
		Use:   "apply --dir DIR [NODE…]",
		Short: "Install, change or upgrade the nodes of a cluster directory, over SSH",
		Long:  clusterApplyLong,
		Example: "  honua cluster apply --dir prod\n  honua cluster apply --dir prod --dry-run --exit-code\n" +
			"  honua cluster apply --dir prod --binary bin/honua --ssh 'ssh -l deploy'",
		RunE: func(cmd *cobra.Command, args []string) error {
			a.request.Named = args
			return a.run(cmd.Context())
		},
	}
	flags := command.Flags()
	flags.StringVar(&a.path, "dir", "", "the directory that honua cluster init created")
	flags.StringVar(&a.binary, "binary", "", "upgrade the nodes to this Linux binary, and install new ones with it")
	flags.BoolVar(&a.request.NewCluster, "new-cluster", false, "if all hosts are empty, create a new cluster, which starts paused")
	flags.StringVar(&a.ssh, "ssh", "", "run this instead of ssh; it gets the host and the remote command as arguments")
	flags.BoolVar(&a.request.SkipHostCheck, "skip-host-check", false, "accept hosts that are not their machines' own IP addresses, as behind NAT")
	flags.DurationVar(&a.within, "within", 2*time.Minute, "timeout for a node to become safe to stop, and again for it to return")
	flags.StringVar(&a.reason, "reason", "honua cluster apply", "why the shared settings change, for the audit log")
	flags.BoolVar(&a.dryRun, "dry-run", false, "show the plan, and change nothing")
	flags.BoolVar(&a.exitCode, "exit-code", false, "exit with 2 if something changes, or is left to you")
	flags.BoolVar(&a.yes, "yes", false, "do not ask")
	cli.RequireFlag(command, "dir")
	return cli.Offline(command, "context", "cert", "key", "token")
}

func (a *clusterApply) run(ctx context.Context) (err error) {
	a.dir, err = clusterdir.Open(a.path)
	if err != nil {
		return err
	}
	defer a.dir.Close()
	warnings, err := a.checkInput(ctx)
	if err != nil {
		return err
	}
	ssh, err := clusterapply.NewSSH(a.ssh, a.session.Err)
	if err != nil {
		return err
	}
	a.fleet, err = clusterapply.Connect(ctx, ssh, a.dir.Nodes)
	if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	defer a.fleet.Close()
	// The locks come before the survey, so that no other run outdates the plan. A dry run needs them only for an upload.
	if !a.dryRun || a.identifiesOnHost() {
		if err := a.fleet.Lock(ctx, a.session.Err); err != nil {
			return fmt.Errorf("nothing was changed: %w", err)
		}
	}
	if err := a.survey(ctx); err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	shown := clusterApplyView{Plan: clusterapply.NewPlan(a.facts)}
	shown.Warnings = slices.Compact(slices.Sorted(slices.Values(append(shown.Warnings, warnings...))))
	shown.WriteSteps(a.progress())
	a.session.Warn(shown.Warnings)
	if !a.dryRun && len(shown.Conflicts) == 0 {
		err = a.execute(ctx, &shown)
	}
	if errors.Is(err, cli.ErrNotConfirmed) {
		return err
	}
	return a.finish(shown, err)
}

// checkInput finds the mistakes that need no host, and returns warnings about the directory.
func (a *clusterApply) checkInput(ctx context.Context) (warnings []string, err error) {
	if err := a.dir.RequireNodes(); err != nil {
		return nil, err
	}
	if a.session.Flags.Address != "" || a.session.Flags.CA != "" {
		return nil, errors.New("the cluster directory names the nodes and the CA: leave out --address and --ca")
	}
	for _, name := range a.request.Named {
		if !a.dir.HasNode(name) {
			return nil, fmt.Errorf("%s has no node %q: add it with honua cluster add-node", a.path, name)
		}
	}
	if err := a.readBinaries(ctx); err != nil {
		return nil, err
	}
	warnings, err = a.dir.IgnoredKeys()
	return append(warnings, a.dir.Exposure()...), err
}

func (a *clusterApply) readBinaries(ctx context.Context) (err error) {
	a.request.Own, err = clusterapply.OwnBinary()
	if err != nil || a.binary == "" {
		return err
	}
	a.request.Upgrade, err = clusterapply.ReadBinary(a.binary)
	if err != nil || !a.request.Upgrade.RunsHere() {
		return err
	}
	return a.request.Upgrade.Identify(ctx)
}

// identifiesOnHost reports whether only a host can tell the release of --binary.
func (a *clusterApply) identifiesOnHost() bool {
	return a.request.Upgrade != nil && a.request.Upgrade.Version == ""
}

// progress returns where the plan and the steps are shown.
func (a *clusterApply) progress() io.Writer {
	if a.session.Structured() {
		return a.session.Err
	}
	return a.session.Out
}

// execute asks, runs the steps, and plans again to verify that they have left nothing.
func (a *clusterApply) execute(ctx context.Context, shown *clusterApplyView) error {
	if len(shown.Steps) == 0 {
		return a.record()
	}
	if !a.yes {
		shown.WriteFindings(a.progress())
		if err := a.session.Confirm("Apply this plan?"); err != nil {
			return err
		}
	}
	if err := clusterapply.Record(a.dir, a.facts); err != nil {
		return err
	}
	runner := clusterapply.Runner{Dir: a.dir, Machines: a.fleet, Control: a, Progress: a.progress()}
	if err := runner.Run(ctx, &shown.Plan); err != nil {
		return err
	}
	shown.Applied = true
	if err := a.survey(ctx); err != nil {
		return cli.Incomplete(err, "all steps are done, but the result was not verified")
	}
	rest := clusterapply.NewPlan(a.facts)
	shown.Blocked = append(shown.Blocked[:0], slices.Concat(rest.Conflicts, rest.Blocked)...)
	shown.Skipped = rest.Skipped
	for _, step := range rest.Steps {
		shown.Blocked = append(shown.Blocked, clusterapply.Finding{Code: "still_differs", Node: step.Node,
			Message: "still to do: " + step.Description + ". Run the command again. If this stays, " +
				"see the warnings above, or upgrade the node, whose binary may not know the setting"})
	}
	if err := a.record(); err != nil {
		return fmt.Errorf("all steps are done, but the archives, contexts and state of %s were not updated: %w\n"+
			"Fix the cause, and run the same command again", a.path, err)
	}
	return nil
}

// record brings the directory's archives, contexts and state up to date.
func (a *clusterApply) record() error {
	if err := a.dir.Sync(connection.NewStore(a.session.Env)); err != nil {
		return err
	}
	return clusterapply.Record(a.dir, a.facts)
}

// finish prints the result, and returns the error that decides the exit code.
func (a *clusterApply) finish(shown clusterApplyView, failure error) error {
	verdict := "The machines match " + a.path + "."
	var outcome error
	switch {
	case failure != nil:
		verdict = ""
		outcome = failure
	case len(shown.Conflicts) > 0:
		verdict = ""
		outcome = errors.New("nothing was changed, because of the conflicts")
	case len(shown.Blocked) > 0:
		verdict = ""
		outcome = fmt.Errorf("not all machines are known to match %s: fix what is listed, and run this command again", a.path)
	case a.dryRun && len(shown.Steps) > 0:
		verdict = "Nothing was changed: --dry-run."
	case len(shown.Skipped) > 0:
		verdict = "Everything else matches " + a.path + "."
	case len(a.request.Named) > 0:
		verdict = "The named machines match " + a.path + "."
	case len(shown.Steps) == 0:
		verdict = "Nothing to do: the machines match " + a.path + "."
	}
	if outcome == nil && a.exitCode && len(shown.Steps)+len(shown.Skipped) > 0 {
		outcome = cli.ErrPending
	}
	err := a.session.Print(shown, func(w io.Writer) error {
		shown.WriteFindings(w)
		if verdict != "" {
			fmt.Fprintln(w, verdict)
		}
		return nil
	})
	if outcome != nil {
		return outcome
	}
	return err
}
