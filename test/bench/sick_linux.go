package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/sick"
)

// The scenarios of sickNodes.
const (
	emergencyScenario    = "honua"
	firstAddressScenario = "first-address"
	etcdScenario         = "etcd"
)

// The steps of etcdEmergency, of which it records one.
const (
	etcdWrote   = "write"
	etcdNoWrite = "no-write-within"
)

// initCell does not return if sickNodes started this process.
func initCell() {
	sick.Init(map[string]sick.Scenario{
		emergencyScenario:    sick.Emergency,
		firstAddressScenario: sick.FirstAddress,
		etcdScenario:         etcdEmergency,
	})
}

// sickNodes plays the table of faults on this build and on etcd.
func sickNodes(ctx context.Context, b *bench) error {
	if _, err := exec.LookPath(etcdProgram); err != nil {
		return err
	}
	freezes := slices.DeleteFunc(sick.Cases(), func(c sick.Case) bool { return c.Fault != "frozen" })
	forEtcd := slices.DeleteFunc(sick.Cases(), func(c sick.Case) bool { return !c.Has(sick.Etcd) })
	err := errors.Join(
		b.playCases(ctx, emergencyScenario, append(sick.Variants(), sick.Cases()...)),
		b.playCases(ctx, firstAddressScenario, freezes),
		b.playCases(ctx, etcdScenario, forEtcd),
	)
	// This puts etcd's figure beside those of the same case.
	slices.SortFunc(b.figures, func(x, y figure) int { return strings.Compare(x.Name, y.Name) })
	return err
}

// playCases records a figure for each step of each selected case.
func (b *bench) playCases(ctx context.Context, scenario string, cases []sick.Case) error {
	cases = slices.DeleteFunc(cases, func(c sick.Case) bool { return !b.faults.MatchString(c.String()) })
	seconds := make([]map[string][]float64, len(cases))
	failures := make([]error, len(cases))
	sick.Each(ctx, cases, func(i int, c sick.Case) {
		seconds[i] = map[string][]float64{}
		for round := range b.rounds {
			dir := filepath.Join(b.scratch, c.String(), scenario+strconv.Itoa(round+1))
			times, err := sick.Job{Scenario: scenario, Case: c, Program: b.program, Dir: dir}.Run(ctx)
			for step, took := range times {
				seconds[i][step] = append(seconds[i][step], took.Seconds())
			}
			if err != nil {
				failures[i] = fmt.Errorf("%s/%s: %w", c, scenario, err)
				return
			}
		}
	})
	for i, c := range cases {
		for _, step := range slices.Sorted(maps.Keys(seconds[i])) {
			b.add(fmt.Sprintf("sick/%s/%s/%s", c, scenario, step), "s", sickGoal(scenario, c, step), seconds[i][step]...)
		}
	}
	return errors.Join(failures...)
}

func sickGoal(scenario string, c sick.Case, step string) goal {
	switch {
	case scenario == firstAddressScenario:
		return always(1).asPromised()
	case step == sick.Rollback && c.Has(sick.Slow):
		return always(10).asPromised()
	case step == sick.Rollback:
		return always(5).asPromised()
	case step == sick.Commit, step == sick.Staging:
		return always(20).asPromised()
	}
	return goal{}
}

// etcdEmergency times one write of a kilobyte at the moment of the rollback. That is less work than a rollback, and
// the client knows which nodes are sound.
func etcdEmergency(t testing.TB, c sick.Case, times sick.Times) {
	site := sick.NewSite(t, c, etcdCommand)
	for _, n := range site.Nodes {
		n.Start()
	}
	all := etcdClient(t, site.Nodes)
	ctx, cancel := context.WithTimeout(t.Context(), harness.StartWithin)
	defer cancel()
	for _, n := range all.nodes {
		harness.Eventually(t, harness.StartWithin, func() error { return put(ctx, n.conn, 0) })
	}
	leader, err := all.leader(ctx)
	if err != nil {
		t.Fatal(err)
	}
	site.Inject(site.Nodes[slices.Index(all.nodes, leader)])
	site.AwaitOperator()

	began := time.Now()
	step := etcdWrote
	if etcdClient(t, site.Sound).write(t.Context()) != nil {
		step = etcdNoWrite
	}
	times[step] = time.Since(began)
}

func etcdClient(t testing.TB, nodes []*harness.Node) *etcdCluster {
	c := &etcdCluster{patience: 2 * time.Second} // a write through a distant leader takes several round trips
	for _, n := range nodes {
		conn, err := n.Conn()
		if err != nil {
			t.Fatal(err)
		}
		c.nodes = append(c.nodes, &etcdNode{n, conn})
	}
	return c
}

// etcdCommand runs etcd with a node's ports and certificate.
func etcdCommand(site *sick.Site, n *harness.Node) *exec.Cmd {
	var members []string
	for _, member := range site.Nodes {
		members = append(members, member.ID+"=https://"+member.Raft)
	}
	files := site.NodeFiles(n)
	return exec.Command(etcdProgram,
		"--name", n.ID, "--data-dir", filepath.Join(n.Dir, "etcd"), "--initial-cluster", strings.Join(members, ","),
		"--listen-client-urls", "https://"+n.GRPC, "--advertise-client-urls", "https://"+n.GRPC,
		"--listen-peer-urls", "https://"+n.Raft, "--initial-advertise-peer-urls", "https://"+n.Raft,
		"--cert-file", files.Cert, "--key-file", files.Key,
		"--peer-cert-file", files.Cert, "--peer-key-file", files.Key, "--peer-trusted-ca-file", site.CAFile(),
	)
}
