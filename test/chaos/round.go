//go:build linux

// Package chaos runs a cluster of real processes under faults and load, and leaves everything that the checks need in
// one folder.
//
// A run of the chaos program (cmd/honua-chaos) has several rounds. Each round runs in a cell: when that ends, the
// kernel removes everything that the round started (package cell). Package harness starts the nodes, each on its own
// host. Clients then use the cluster (package clients), while faults are done according to a schedule that follows
// from a seed (packages schedule and faults). At the end everything is healed, and the cluster has to come to rest. All
// observations go to files (package history). Package check decides from these files alone whether the promises held.
package chaos

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/chaos/clients"
	"github.com/honua-io/honua-gitops/test/chaos/faults"
	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/chaos/schedule"
	"github.com/honua-io/honua-gitops/test/lib/cell"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Config configures one round.
type Config struct {
	// Dir is an empty folder, which holds all that is left of the round.
	Dir string
	// Program is the binary under test.
	Program string
	Seed    uint64
	// Length is how long faults are done.
	Length time.Duration
	Nodes  int
	Kinds  []schedule.Kind
	// Planted is the defect that the binary was built with.
	Planted string
}

const (
	webhookSecret = "a secret for chaos"
	development   = "development"
	// mtu is large, so that there are few packets.
	mtu = 9000
)

// environments are the environments of every round: one deploys everything, one needs an approval for a layer on hold,
// and one needs two approvals for each deployment.
func environments() []history.Environment {
	return []history.Environment{{Name: development}, {Name: "staging"}, {Name: "production", Approvers: 2}}
}

// round is a round that is under way.
type round struct {
	Config
	t       testing.TB
	begun   time.Time
	cluster *harness.Cluster
	network *cell.Network
	git     *gitserver.Server
	repo    *repository
	table   *table
	leaders *leaders
	doer    *faults.Doer
	disks   faults.Disks
	files   []*history.Writer
	calls   *history.Writer
	polls   *history.Writer
	applied *history.Writer
	faults  time.Duration
	// unsupervise ends what supervise began.
	unsupervise func() error
}

// Run runs one round. An error says that the cluster did not come to rest after everything was healed, or that the
// round itself failed. Whether the promises held is not decided here: the checks find out from the folder.
func Run(ctx context.Context, c Config) error {
	return harness.Outside(ctx, c.Dir, func(t testing.TB) {
		r := &round{Config: c, t: t, begun: time.Now(), disks: faults.Disks{}}
		if err := r.run(ctx); err != nil {
			t.Fatal(err)
		}
	})
}

func (r *round) run(ctx context.Context) (err error) {
	if err := r.open(); err != nil {
		return err
	}
	defer func() {
		for _, file := range r.files {
			err = errors.Join(err, file.Close())
		}
	}()
	if err := r.start(ctx); err != nil {
		return fmt.Errorf("starting: %w", err)
	}
	defer r.network.Close()
	r.supervise(ctx)
	defer r.unsupervise() //nolint:errcheck // a round that ends in order has asked before
	if err := r.rage(ctx); err != nil {
		return err
	}
	ends, err := r.settle(ctx)
	return errors.Join(err, r.record(ends))
}

func (r *round) open() error {
	for name, file := range map[string]**history.Writer{
		history.CallsFile: &r.calls, history.PollsFile: &r.polls, history.FaultsFile: &r.applied,
	} {
		made, err := history.Create(filepath.Join(r.Dir, name))
		if err != nil {
			return err
		}
		*file = made
		r.files = append(r.files, made)
	}
	return nil
}

// start starts the network, the repository and the cluster. It approves the deployments that wait until every node
// serves.
func (r *round) start(ctx context.Context) (err error) {
	r.network, err = cell.NewNetwork(ctx, r.Nodes+faults.ReplicaHosts, mtu, r.Seed)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(cell.Host(cell.Hub), "0"))
	if err != nil {
		return err
	}
	var names []string
	policies := map[string]harness.Section{}
	for _, e := range environments() {
		names = append(names, e.Name)
		policies[e.Name] = r.policy(e)
	}
	r.cluster = harness.Start(r.t, harness.Options{
		Nodes: r.Nodes, Environments: names, Policies: policies, Program: r.Program, Idle: true,
		Host: cell.Host, Launch: r.launch,
		RepositoryOf: func(dir string) string {
			if r.git == nil { // this is called for each node, and faults reach only one server
				r.git = gitserver.NewOn(r.t, filepath.Dir(dir), listener)
			}
			return r.git.URL + "/" + filepath.Base(dir)
		},
		Adjust: r.adjust,
	})
	r.repo = &repository{repo: r.cluster.Repo, broken: map[string]string{}}
	r.table, err = startTable(ctx)
	if err != nil {
		return err
	}
	r.table.define(r.cluster.Repo)
	r.repo.CommitData() // so that every later version has one to be compared with
	clocks := harness.NewClocks(r.t)
	for _, n := range r.cluster.Nodes {
		if slices.Contains(r.Kinds, schedule.Clock) {
			clocks.Give(n, nil)
		}
		n.Start()
	}
	r.leaders = newLeaders(r.cluster.Nodes, r.begun)
	r.doer = faults.New(faults.Config{
		Cluster: r.cluster, Network: r.network, Git: r.git, Repository: r.repo, Leader: r.leaders.newest,
		Disks: r.disks, Clocks: clocks, WebhookSecret: webhookSecret, Applied: r.applied, Begun: r.begun,
		AdjustReplica: adjustSettings, PollReplica: r.pollReplica, Environment: development, ApproveUntil: r.approveUntil,
		PatientEnvironment: "staging",
	})
	return r.approveUntil(ctx, harness.StartWithin, r.ready)
}

func (r *round) policy(e history.Environment) harness.Section {
	p := harness.Section{"StagingTimeout": "00:00:20", "HealthCheckTimeout": "00:00:20", "RequiresApproval": e.Approvers > 0}
	throttles := slices.Contains(r.Kinds, schedule.Throttle) || slices.Contains(r.Kinds, schedule.Lag)
	if e.Name == development && throttles { // short enough for a throttled node to be skipped
		p["StagingTimeout"] = "00:00:04"
	}
	if e.Approvers > 0 {
		p["MinimumApprovers"] = e.Approvers
		p["ForbidAuthorApproval"] = true
	}
	if e.Name == history.GatedEnvironment {
		p["After"] = harness.Section{"Environment": history.TestedEnvironment, "Tests": []string{history.TestName}, "TestTimeout": "00:00:03"}
	}
	return p
}

// adjust gives a voter its disk and its settings.
func (r *round) adjust(n *harness.Node, settings harness.Section) {
	if faults.NeedDisks(r.Kinds) {
		if err := r.disks.Add(n); err != nil {
			r.t.Fatal(err)
		}
	}
	adjustSettings(settings)
}

// adjustSettings allows connections without TLS between hosts. It also keeps all deployments, because the checks need them.
func adjustSettings(settings harness.Section) {
	settings["Cluster"].(harness.Section)["Insecure"] = true
	gitops := settings["GitOps"].(harness.Section)
	gitops["HistoryLimit"] = 10_000
	gitops["Webhook"] = harness.Section{"Secret": webhookSecret, "Provider": "github"}
}

// launch starts a node on its own host.
func (r *round) launch(n *harness.Node, command *exec.Cmd) *exec.Cmd {
	command.Env = append(os.Environ(), faults.Environment(n)...)
	host := 0
	for !strings.HasPrefix(n.HTTP, cell.Host(host)+":") {
		host++
	}
	return r.network.Command(host, command)
}

// pollReplica records what a read replica serves, until stop is called.
func (r *round) pollReplica(ctx context.Context, n *harness.Node) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var polling sync.WaitGroup
	polling.Go(func() { clients.Poll(ctx, []*harness.Node{n}, environments(), r.polls, r.begun) })
	return func() { cancel(); polling.Wait() }
}

// rage does faults while clients and pollers are at work.
func (r *round) rage(ctx context.Context) error {
	kinds := slices.DeleteFunc(slices.Clone(r.Kinds), schedule.Kind.ChecksProgress)
	schedule := schedule.Make(schedule.Config{Seed: r.Seed, Length: r.Length, Nodes: r.Nodes, Kinds: kinds, Windows: faults.Windows()})
	for i := range schedule {
		schedule[i].At += time.Since(r.begun)
	}
	working, stop := context.WithTimeout(ctx, r.Length)
	defer stop()
	var all sync.WaitGroup
	var errs [2]error
	all.Go(func() { r.leaders.follow(working) })
	all.Go(func() { clients.Poll(working, r.cluster.Nodes, environments(), r.polls, r.begun) })
	all.Go(func() {
		errs[0] = clients.Run(working, clients.Config{
			Nodes: r.cluster.Nodes, Environments: environments(), Repository: r.repo, Calls: r.calls, Begun: r.begun, Seed: r.Seed,
			Table: r.table,
		})
		stop() // the first that fails ends the round
	})
	errs[1] = r.doer.Run(working, schedule)
	all.Wait()
	r.faults = time.Since(r.begun)
	return errors.Join(errs[:]...)
}

// supervise starts nodes again that end by themselves, until unsupervise.
func (r *round) supervise(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan error, 1)
	go func() { done <- r.doer.Supervise(ctx) }()
	r.unsupervise = sync.OnceValue(func() error {
		cancel()
		return <-done
	})
}

// record writes down what the checks need besides the histories.
func (r *round) record(ends []history.End) error {
	err := r.unsupervise()
	for _, n := range r.cluster.Nodes {
		n.Kill() // in case one did not end when it was asked to
	}
	if err := errors.Join(err, r.disks.Keep()); err != nil {
		return err
	}
	end := history.Round{
		Seed: r.Seed, Environments: environments(), Length: time.Since(r.begun), Faults: r.faults,
		Commits: r.cluster.Repo.Commits(), Broken: r.repo.broken, Rewrites: r.repo.rewrites,
		Ends: ends, Leaders: r.leaders.list(), Planted: r.Planted,
	}
	end.Nodes, err = r.folders(r.cluster.Nodes)
	if err != nil {
		return err
	}
	end.Replicas, err = r.folders(r.cluster.Replicas())
	if err != nil {
		return err
	}
	return history.WriteRound(r.Dir, end)
}

// folders returns the folders of nodes, relative to that of the round.
func (r *round) folders(nodes []*harness.Node) (folders []string, err error) {
	for _, n := range nodes {
		relative, err := filepath.Rel(r.Dir, n.Dir)
		if err != nil {
			return nil, err
		}
		folders = append(folders, relative)
	}
	return folders, nil
}
