//go:build system && slow && linux && amd64

package captures

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	oneDay      = 24 * time.Hour
	keptBackups = 3
	// clockSlack is far below the smallest error of a clock in these tests.
	clockSlack = 20 * time.Second
)

// clockScenario is a cluster whose clocks can be set. Its commits need approval, and each node saves backups.
type clockScenario struct {
	*scenario

	clocks  *harness.Clocks
	backups string
}

func newClockScenario(t *testing.T, nodes int, capture string) *clockScenario {
	m := &clockScenario{clocks: harness.NewClocks(t), backups: t.TempDir()}
	m.scenario = newScenario(t, harness.Options{
		Nodes: nodes, Environments: []string{production},
		Policies: map[string]harness.Section{production: {"RequiresApproval": true, "MinimumApprovers": 1, "ForbidAuthorApproval": false, "AfterRollback": "auto"}},
		Adjust: func(n *harness.Node, settings harness.Section) {
			m.clocks.Give(n, settings)
			harness.IdentifyReaders(n, settings)
			settings["Backup"] = harness.Section{"Directory": filepath.Join(m.backups, n.ID), "Interval": "3s", "Keep": keptBackups}
		},
	})
	m.WriteSources(
		fmt.Sprintf(`{"id": "gis", "type": "PostgreSQL", "connectionString": %q, "capture": %s}`, m.Connection(), capture),
		fmt.Sprintf(`{"id": "live", "type": "PostgreSQL", "connectionString": %q}`, m.Connection()),
	)
	m.SQL("CALL fill('places', 100); CALL fill('others', 100)")
	m.Define("places", "gis:places", named)
	m.Define("others", "gis:others", named+", checks: [{fresh: {within: 1h}}]") // its rows never change
	return m
}

func (m *clockScenario) startNodes() {
	for _, n := range m.Nodes {
		n.Start()
	}
}

// approve deploys a commit, and returns the id of its deployment.
func (m *clockScenario) approve(commit string) string {
	m.T.Helper()
	id := m.awaitApproval(commit)
	m.CLI("deployment", "approve", id, "--approver", "ann").Expect(m.T, 0)
	m.AwaitDeployed(commit)
	return id
}

func (m *clockScenario) awaitApproval(commit string) (id string) {
	m.T.Helper()
	harness.Eventually(m.T, harness.StartWithin, func() error {
		e, err := m.Environment(production)
		d := e.GetCurrentDeployment()
		if err == nil && (d.GetCommit() != commit || d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL) {
			err = fmt.Errorf("commit %.7s is %s", d.GetCommit(), d.GetState())
		}
		id = d.GetId()
		return err
	})
	return id
}

// backupTimes returns the times in the names of a node's backups.
func (m *clockScenario) backupTimes(n *harness.Node) (times []time.Time) {
	paths, err := filepath.Glob(filepath.Join(m.backups, n.ID, "honua_*.snap"))
	m.Must(err)
	for _, path := range paths {
		at, err := time.Parse("20060102T150405.000Z", strings.Split(filepath.Base(path), "_")[2])
		m.Must(err)
		times = append(times, at)
	}
	return times
}

// awaitBackups waits until a node keeps two backups from a given time on, neither of which is dated ahead.
func (m *clockScenario) awaitBackups(n *harness.Node, from time.Time) {
	m.T.Helper()
	harness.Eventually(m.T, 2*harness.StartWithin, func() error {
		all := m.backupTimes(n)
		misdated := func(at time.Time) bool { return at.Before(from) || time.Until(at) > clockSlack }
		if len(slices.DeleteFunc(slices.Clone(all), misdated)) < 2 {
			return fmt.Errorf("%s has the backups %v", n.ID, all)
		}
		return nil
	})
}

// I38: whether the node with the wrong clock founds the cluster, follows or leads, everything works as with right clocks.
func TestOneWrongClockDecidesNothing(t *testing.T) {
	t.Parallel()
	for _, offset := range []time.Duration{2 * time.Minute, -2 * time.Minute, oneDay, -oneDay, 365 * oneDay, -365 * oneDay} {
		t.Run(offset.String(), func(t *testing.T) {
			t.Parallel()
			begun := time.Now()
			m := newClockScenario(t, 3, `{"every": "1h", "approval": "always"}`)
			wrong := m.Nodes[0]
			m.clocks.Set(offset, wrong)
			first := m.Repo.Commit("Publish the places")
			m.startNodes()
			t.Logf("%s has founded the cluster", m.Leader().ID)
			m.approve(first)

			m.TransferLeader(m.Nodes[1])
			wrong.Stop() // so that it starts without the cluster's time
			wrong.Start()
			wrong.AwaitReady()
			m.work("follower", wrong)
			m.TransferLeader(wrong)
			m.work("leader", wrong)

			for record := range m.ReplicatedState().AuditBack(math.MaxUint64) {
				if at := time.UnixMilli(record.At); at.Before(begun.Add(-clockSlack)) || time.Until(at) > clockSlack {
					t.Errorf("%s is dated %s", record.Action, at)
				}
			}
			m.AwaitEqualStates()
		})
	}
}

// work deploys, rolls back, captures, backs up and lets a token expire. It sends its decisions to the node with the wrong clock.
func (m *clockScenario) work(name string, wrong *harness.Node) {
	t := m.T
	expiring := wrong.ReaderToken(5 * time.Second)
	before := m.AwaitSettled(production).GetDeployedCommit()

	// Checking this view takes longer than the least time that a node allows itself.
	m.SQL("CREATE VIEW " + name + " AS WITH w AS MATERIALIZED (SELECT pg_sleep(1.5)) SELECT others.*, now() AS at FROM others, w")
	m.Define(name, "live:"+name, "idColumn: id, checks: [{fresh: {within: 1m, column: at}}], "+named)
	commit := m.Repo.Commit("Publish " + name)
	wrong.CLI("deployment", "approve", m.awaitApproval(commit), "--approver", "ann").Expect(t, 0)
	m.AwaitDeployed(commit)
	wrong.CLI("deployment", "rollback", "-e", production, "--reason", "a drill").Expect(t, 0)
	if served := m.AwaitSettled(production).GetDeployedCommit(); served != before {
		t.Fatalf("after the rollback, commit %.7s is served, want %.7s", served, before)
	}
	m.Repo.Git("rm", "-q", "environments/common/layers/"+name+".yaml")

	m.SQL("UPDATE places SET name = '" + name + "' WHERE id = 1")
	held := m.take("places", "AwaitingApproval")
	taken := m.lastRead(func(time.Time) bool { return true })
	wrong.CLI("capture", "approve", held.ID, "--approver", "ann").Expect(t, 0)
	m.awaitServes("places", 100, name)
	reread := m.lastRead(func(at time.Time) bool { return at.After(taken) }) // the table may have changed while ann decided

	if drift := wrong.CLI("environment", "drift", production).Expect(t, 0).Out; strings.Contains(drift, "stale") {
		t.Errorf("data that are minutes old count as stale:\n%s", drift)
	}

	from := time.Now()
	for _, n := range m.Nodes {
		m.awaitBackups(n, from)
		if times := m.backupTimes(n); slices.ContainsFunc(times, func(at time.Time) bool { return time.Until(at) > clockSlack }) {
			t.Errorf("%s has a backup from the future: %v", n.ID, times)
		}
		harness.Eventually(t, harness.StartWithin, func() error { return n.AnswersToken(expiring, http.StatusUnauthorized) })
	}
	if last := m.lastRead(func(time.Time) bool { return true }); !last.Equal(reread) {
		t.Errorf("an hourly table was read at %s, and again at %s", reread, last)
	}
}

// lastRead waits until the time of the last read of the places satisfies a condition, and returns that time.
func (m *clockScenario) lastRead(holds func(time.Time) bool) time.Time {
	m.T.Helper()
	return m.awaitTable("gis:places", func(t view.CapturedTable) bool { return t.LastReadAt != nil && holds(t.LastReadAt.Time) }).LastReadAt.Time
}

// I38: a single server that has run with a wrong clock keeps the dates of its history. Its captures and backups go on.
func TestSingleServerRecoversFromWrongClock(t *testing.T) {
	t.Parallel()
	for name, offset := range map[string]time.Duration{"1970": time.Until(time.Unix(600, 0)), "behind": -90 * oneDay, "ahead": 90 * oneDay} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newClockScenario(t, 1, `{"every": "1m"}`)
			n := m.Nodes[0]
			restart := func(offset time.Duration) {
				n.Stop()
				m.clocks.Set(offset, n)
				n.Start()
				n.AwaitReady()
			}
			first := m.Repo.Commit("Publish the places")
			n.Start()
			id := m.approve(first)
			history := m.dates(id)

			m.SQL("UPDATE places SET name = 'second' WHERE id = 1")
			restart(offset)
			m.awaitName("second")
			switch name {
			case "1970":
				m.Honua(0, "the clocks of most voters show 1970-01-01", "status")
			case "behind":
				m.awaitCorrection()
			case "ahead":
				m.awaitOnlyFutureBackups(n)
			}

			restart(0)
			if name == "ahead" {
				m.awaitCorrection()
				restart(0) // a new leader knows only the replicated time of the last read
			}
			m.SQL("UPDATE places SET name = 'third' WHERE id = 1")
			m.awaitName("third")
			m.awaitBackups(n, time.Now())
			if got := m.dates(id); !slices.Equal(got, history) {
				t.Errorf("the first deployment had the dates %v, and now has %v", history, got)
			}
			if name == "1970" && m.corrected() {
				t.Error("the time was set back to 1970")
			}
		})
	}
}

// dates returns when a deployment was created, approved, activated and completed, and when readers are told that it was.
func (m *clockScenario) dates(id string) []string {
	m.T.Helper()
	state := m.ReplicatedState()
	d := state.Deployment(id)
	var layer struct{ Updated string }
	r, err := m.Nodes[0].Get(m.T.Context(), "/ogc/collections/others")
	m.Must(errors.Join(err, r.Decode(&layer)))
	if layer.Updated == "" {
		m.T.Fatalf("the layer has no date: %s", r.Body)
	}
	return []string{fmt.Sprint(d.Created, d.Approvals[0].At, state.Activation(production, 1).At, d.CompletedAt), layer.Updated}
}

// awaitName waits until the scheduled reads have published a name.
func (m *clockScenario) awaitName(name string) {
	m.T.Helper()
	harness.Eventually(m.T, 3*time.Minute, func() error { return m.checkServed("places", 100, name) })
}

func (m *clockScenario) corrected() bool {
	return strings.Contains(m.CLI("audit", "list").Expect(m.T, 0).Out, "cluster.time")
}

func (m *clockScenario) awaitCorrection() {
	m.T.Helper()
	harness.Eventually(m.T, 3*time.Minute, func() error {
		if !m.corrected() {
			return errors.New("the time was not set back")
		}
		return nil
	})
}

func (m *clockScenario) awaitOnlyFutureBackups(n *harness.Node) {
	m.T.Helper()
	harness.Eventually(m.T, harness.StartWithin, func() error {
		times := m.backupTimes(n)
		if len(times) < keptBackups || slices.ContainsFunc(times, func(at time.Time) bool { return time.Until(at) < oneDay }) {
			return fmt.Errorf("there are the backups %v", times)
		}
		return nil
	})
}
