package fsm_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// layered is a cluster of format 4 in which production waits for staging for an hour. A version is written like
// "roads:d1:x1 wells:d1:y1", with the definition and the data of each layer.
type layered struct {
	*pair
	commits int
}

const (
	privateRoads = "access_to_roads:d1: "
	firstLayers  = "roads:d1:x1 wells:d1:y1"
	mistake      = "roads:d1:x2 wells:d1:y1"
	correction   = "roads:d1:x3 wells:d1:y1"
)

func newLayered(t *testing.T, alter ...func(*pb.PolicyValue)) *layered {
	l := newLab(t, environment("production", plainPolicy()), environment("staging", plainPolicy()))
	l.raise(fourthFormat)
	production := gatedBy("staging")
	for _, f := range alter {
		f(production.GetPolicy())
	}
	l.ok(l.submit("admin", &pb.SetSettings{Settings: settings(production, environment("staging", plainPolicy()))}))
	g := &layered{pair: &pair{l}}
	id := g.both(firstLayers)
	overridden(l, id)
	l.run("production", id)
	return g
}

func withApproval(p *pb.PolicyValue) { p.RequiresApproval = true }

// record creates the deployments of a new commit and records the poll. An id is "" if that environment is unchanged.
func (g *layered) record(inProduction, inStaging string) (production, staging string) {
	g.t.Helper()
	production, staging, poll := g.create(inProduction, inStaging)
	g.ok(g.lead(poll))
	return production, staging
}

// create creates the deployments of a new commit. It returns their ids, and the ObservePoll command for the caller to apply.
func (g *layered) create(inProduction, inStaging string) (production, staging string, poll *pb.ObservePoll) {
	g.t.Helper()
	g.advance(second)
	g.commits++
	poll = &pb.ObservePoll{Branch: "main", Head: fmt.Sprint("c", g.commits)}
	create := func(name, layers string) (id string) {
		digest := g.upload(name + layers)
		poll.Findings = append(poll.Findings, &pb.PollFinding{Environment: name, Commit: poll.GetHead(), Digest: digest})
		env := g.env(name)
		waits := slices.ContainsFunc(env.Waiting, func(id string) bool { return g.state.Deployment(id).Digest == digest })
		if !waits && digest != env.LatestDigest && digest != env.Base().Digest {
			id = g.ok(g.lead(g.creation(name, poll.GetHead(), name+layers))).DeploymentID
		}
		for i, layer := range strings.Fields(layers) {
			if parts := strings.Split(layer, ":"); g.state.Manifest(name, digest) == nil {
				g.ok(g.lead(&pb.StoreManifest{
					Environment: name, Digest: digest, Offset: uint32(i), Total: uint32(len(strings.Fields(layers))),
					Components: []*pb.ComponentValue{{Name: strings.ReplaceAll(parts[0], "_", " "), Definition: parts[0] + parts[1], Data: parts[2]}},
				}))
			}
		}
		return id
	}
	return create("production", inProduction), create("staging", inStaging), poll
}

// push records a commit on top of the others, which staging serves.
func (g *layered) push(inProduction, inStaging string) string {
	g.t.Helper()
	production, staging := g.record(inProduction, inStaging)
	for _, id := range g.env("production").Waiting {
		if id != production {
			g.ok(g.lead(&pb.ObserveAncestry{DeploymentId: id, Head: g.env("production").LatestCommit, OnBranch: true}))
		}
	}
	if staging != "" {
		g.serve(staging)
	}
	return production
}

func (g *layered) both(layers string) string { return g.push(layers, layers) }

// watch lets time pass under the eyes of a leader.
func (g *layered) watch(ms int64) {
	for ; ms > 0; ms -= minute - 1 {
		g.advance(min(ms, minute-1))
		g.ok(g.lead(&pb.ObserveGates{DueMs: g.now}))
	}
}

// opensAt checks that a deployment may begin at a time, and not before.
func (g *layered) opensAt(id string, at int64) {
	g.t.Helper()
	g.watch(at - 1 - g.now)
	g.closed(id)
	g.watch(1)
	g.run("production", id)
}

func (g *layered) rollBackStaging(to string) {
	g.advance(second)
	g.ok(g.rollback("staging", to))
	g.run("staging", "")
}

func TestGateTimeRunsOnWhileOtherLayersChange(t *testing.T) {
	g := newLayered(t)
	id := g.both(mistake)
	since := g.env("staging").Active.At
	g.watch(10 * minute)
	g.both("roads:d1:x2 wells:d2:y2")
	g.opensAt(id, since+hour)
}

func TestGateCountsACopyFromItsTimeInStaging(t *testing.T) {
	for _, copied := range []string{mistake, "roads:own:x2 wells:d1:y1"} {
		g := newLayered(t)
		if own := strings.Replace(copied, "x2", "x1", 1); own != firstLayers {
			id := g.push(own, firstLayers)
			g.opensAt(id, g.now+hour)
		}
		g.push(strings.Replace(copied, "x2", "x1", 1), mistake)
		g.watch(hour)
		g.run("production", g.push(copied, correction))
	}
}

func TestFormat13GateRequestsApprovalAfterAReplacement(t *testing.T) {
	for name, test := range map[string]struct{ production, staging, then string }{
		"other data":         {mistake, mistake, correction},
		"another definition": {mistake, mistake, "roads:d2:x2 wells:d1:y1"},
		"the layer is gone":  {mistake, mistake, "wells:d1:y1"},
		"it becomes private": {mistake, mistake, privateRoads + mistake},
		"a removal":          {"wells:d1:y1", "wells:d1:y1", correction},
		"an own definition":  {"roads:own:x2 wells:d1:y1", mistake, correction},
		"another name":       {mistake, "streets:d1:x2 wells:d1:y1", "streets:d1:x3 wells:d1:y1"},
	} {
		t.Run(name, func(t *testing.T) {
			g := newLayered(t, withApproval)
			id := g.push(test.production, test.staging)
			approvedByBea(g.lab, id)
			g.push(test.production, test.then)
			g.watch(hour - second - 1)
			g.advance(1)
			g.closed(id)
			g.refused(g.lead(&pb.ObserveGates{DueMs: g.now + 1}), fsm.ClassAborted, "not_due")
			g.watch(1)
			d := g.is(id, fsm.AwaitingApproval)
			want := []fsm.Replacement{{Name: "roads", By: g.env("staging").Active.DeploymentID}}
			if len(d.Approvals) > 0 || !slices.Contains(d.ApprovalReasons, "corrected") || !slices.Equal(d.Evidence.Replaced, want) {
				t.Errorf("%v, %q, %+v", d.Approvals, d.ApprovalReasons, d.Evidence)
			}
			approvedByBea(g.lab, id)
			g.run("production", id)
		})
	}
}

// A layer that was private in staging all along, or is private in production too, was not corrected there.
func TestGateWithPrivateLayers(t *testing.T) {
	for production, staging := range map[string]string{mistake: privateRoads + mistake, privateRoads + mistake: mistake} {
		g := newLayered(t)
		id := g.push(production, staging)
		g.push(production, privateRoads+mistake)
		g.watch(hour)
		g.run("production", id)
	}
}

func TestGateEndsItsApprovalRequest(t *testing.T) {
	g := newLayered(t)
	id := g.both(mistake)
	g.push(mistake, correction)
	g.watch(hour)
	g.is(id, fsm.AwaitingApproval)
	g.both(mistake)
	g.opensAt(id, g.now+hour)
}

// Two commits in a row fail in staging. When a retry of the first succeeds, the gate's timer starts.
func TestReplayGateCountsTheOriginalCommitAfterARetry(t *testing.T) {
	for _, format := range []uint32{fourthFormat, fifthFormat} {
		g := newLayered(t)
		if format == fifthFormat {
			g.raise(format)
		}
		refuse := func(id string) {
			g.ok(g.begin("staging", id))
			g.ok(g.stage("staging", "a: no such table", "b", "c"))
		}
		id, original := g.record(mistake, "roads:d1:x1 wells:d1:y2")
		refuse(original)
		_, newer := g.record(mistake, "roads:d1:x1 wells:d1:y3")
		g.ok(g.lead(&pb.ObserveAncestry{DeploymentId: id, Head: g.env("production").LatestCommit, OnBranch: true}))
		refuse(newer)
		g.ok(g.submit("admin", &pb.RetryCommand{DeploymentId: original}))
		g.serve(original)
		if format == fifthFormat {
			g.opensAt(id, g.now+hour)
		} else if !g.gateStatus(id).Lost {
			t.Errorf("format 4 is released, and its result has changed (I11): %+v", g.gateStatus(id))
		}
	}
}

// A commit fails to deploy to staging. The next commit is deployed there and then rolled back. When a retry of the first
// commit succeeds, the timer of the promotion gate starts.
func TestGateCountsTheOriginalCommitAfterARollback(t *testing.T) {
	g := newLayered(t)
	id, original := g.record(mistake, "roads:d1:x1 wells:d1:y2")
	g.ok(g.begin("staging", original))
	g.ok(g.stage("staging", "a: no such table", "b", "c"))
	g.push(mistake, "roads:d1:x1 wells:d1:y3")
	g.rollBackStaging("")
	g.watch(hour)
	g.closed(id)

	g.ok(g.submit("admin", &pb.RetryCommand{DeploymentId: original}))
	g.ok(g.lead(g.replanning(original)))
	g.serve(original)
	g.opensAt(id, g.now+hour)
}

// The leader creates a commit's deployments for staging and production, but crashes before it records the poll. The next
// commit changes only staging, and fails to deploy. The gate opens once staging has served the first commit for the whole
// trial (I5).
func TestReplayGateCountsACommitWhosePollWasNotRecorded(t *testing.T) {
	for _, enabled := range []uint32{format.UnrecordedPolls - 1, format.UnrecordedPolls} {
		g := newLayered(t)
		g.raise(enabled)
		id, original, _ := g.create(mistake, "roads:d1:x1 wells:d1:y2")
		g.serve(original)
		_, newer := g.record(mistake, "roads:d1:x1 wells:d1:y3")
		polled := g.now
		g.ok(g.lead(&pb.ObserveAncestry{DeploymentId: id, Head: g.env("production").LatestCommit, OnBranch: true}))
		g.ok(g.begin("staging", newer))
		g.ok(g.stage("staging", "a: no such table", "b", "c"))
		if enabled == format.UnrecordedPolls {
			g.opensAt(id, polled+hour)
			continue
		}
		g.watch(hour)
		g.closed(id) // format 6 is released, so its result must not change (I11)
	}
}

// Format 4 is released, so its audit chain must not get the record (I11).
func TestReplayI16ClearedReasonAtAGateIsAudited(t *testing.T) {
	for format, want := range map[uint32]bool{fourthFormat: false, fifthFormat: true} {
		g := newLayered(t, withApproval)
		if format == fifthFormat {
			g.raise(format)
		}
		id := g.both(mistake)
		g.push(mistake, correction)
		g.watch(hour)
		g.both(mistake)
		d := g.is(id, fsm.AwaitingApproval)
		if got := g.audited("deployment.approval_reason_cleared", fsm.ReasonAfterReplaced); d.AfterReplaced || got != want {
			t.Errorf("format %d: audited: %t, reasons %q", format, got, d.ApprovalReasons)
		}
	}
}

// The list of periods is cut, and what a deployment relies on stays.
func TestGateLetsAFeedPass(t *testing.T) {
	for feed, passes := range map[string]bool{"Roads": true, "wells": false} {
		g := newLayered(t, func(p *pb.PolicyValue) { p.After.Feeds = []string{"lakes", feed} })
		id := g.both(mistake)
		for i := range 20 {
			g.both(fmt.Sprintf("roads:d1:z%d wells:d1:y1", i))
		}
		g.watch(hour - 20*second)
		if d := g.deployment(id); !slices.Equal(d.Evidence.Tried, []string{"roads"}) || len(g.env("production").Waiting) > 3 {
			t.Errorf("%+v, and %q wait", d.Evidence, g.env("production").Waiting)
		}
		if passes {
			g.run("production", id)
		} else {
			g.is(id, fsm.AwaitingApproval)
		}
	}
}

func TestGateStopsChangesThatStagingRejected(t *testing.T) {
	for name, reject := range map[string]func(g *layered, staging string){
		"rolled back": func(g *layered, staging string) {
			g.serve(staging)
			g.watch(hour)
			g.rollBackStaging("")
		},
		"rolled back with a later one": func(g *layered, staging string) {
			first := g.env("staging").Active.DeploymentID
			g.serve(staging)
			g.push(firstLayers, correction)
			g.rollBackStaging(first)
		},
		"refused by a node": func(g *layered, staging string) {
			g.ok(g.begin("staging", staging))
			g.ok(g.stage("staging", "a: no such column", "b", "c"))
		},
		"cancelled": func(g *layered, staging string) {
			g.ok(g.submit("bea", &pb.CancelCommand{DeploymentId: staging, Reason: "wrong"}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := newLayered(t)
			_, staging := g.record(firstLayers, mistake)
			reject(g, staging)
			id := g.push("roads:own:x2 wells:d1:y1", firstLayers)
			g.watch(hour)
			g.closed(id)
			if e := g.deployment(id).Evidence; !g.gateStatus(id).Lost || !slices.Equal(e.Rejected, []string{"roads"}) {
				t.Errorf("%+v", e)
			}
			again := g.both("roads:d1:x2 wells:d1:y2")
			g.opensAt(again, g.now+hour)
		})
	}
}

func TestGateWaitsForAnOperationInStaging(t *testing.T) {
	g := newLayered(t, func(p *pb.PolicyValue) { p.After.HealthyForMs = 0 })
	id, staging := g.record(mistake, mistake)
	g.bring("staging", staging)
	g.closed(id)
	g.ok(g.finish("staging", "a", "b", "c"))
	if !g.gateStatus(id).Open {
		t.Error("staging serves it")
	}
	g.ok(g.rollback("staging", ""))
	g.closed(id)
}

func TestGateSupersedesCommitsThatLeftTheBranch(t *testing.T) {
	g := newLayered(t)
	id := g.both(mistake)
	g.watch(hour)
	g.record("roads:d1:x2 wells:d1:y2", mistake)
	g.closed(id)
	g.refused(g.lead(&pb.ObserveAncestry{DeploymentId: id, Head: "c2"}), fsm.ClassAborted, "stale_head")
	g.ok(g.lead(&pb.ObserveAncestry{DeploymentId: id, Head: "c3"}))
	g.is(id, fsm.Superseded)
	g.refused(g.lead(&pb.ObserveAncestry{DeploymentId: id, Head: "c3"}), fsm.ClassAborted, "stale_head")
}

// A change that staging never had counts from its commit, or from a newer one with the same version.
func TestGateForUntriedChanges(t *testing.T) {
	g := newLayered(t)
	id, staging := g.record(mistake, "roads:d1:x1 wells:typo:y1")
	g.ok(g.begin("staging", staging))
	g.ok(g.stage("staging", "a: no such column", "b", "c"))
	g.watch(hour)
	g.closed(id)
	g.push(mistake, "roads:d1:x1 wells:d2:y1")
	if e := g.deployment(id).Evidence; !slices.Equal(e.Untried, []string{"roads"}) || len(e.Tried) > 0 {
		t.Errorf("%+v", e)
	}
	g.opensAt(id, g.now+hour)
}

// The two environments have different digests at one commit.
func TestGateWaitsForADeploymentQueuedInStaging(t *testing.T) {
	g := newLayered(t)
	id, _ := g.record(mistake, mistake)
	g.record(correction, mistake)
	if p := g.gateStatus(id); p.Lost || p.Open {
		t.Errorf("%+v", p)
	}
}

func TestGateStartsAgainAfterAMinuteWithoutALeader(t *testing.T) {
	g := newLayered(t)
	id := g.both(mistake)
	g.watch(hour - second)
	g.advance(minute)
	if g.gateStatus(id).Open {
		t.Error("the next leader takes the gate for open")
	}
	g.closed(id)
	g.opensAt(id, g.now+hour)
}

func TestThreeWaitAtAGate(t *testing.T) {
	g := newLayered(t, withApproval)
	var ids []string
	for i := range 5 {
		ids = append(ids, g.both(fmt.Sprintf("roads:d1:x2 wells:d1:y%d", i+1)))
		if i < 3 {
			approvedByBea(g.lab, ids[i])
		}
	}
	want := []string{ids[0], ids[2], ids[4]}
	if got := g.env("production").Waiting; !slices.Equal(got, want) {
		t.Errorf("%q wait, want %q", got, want)
	}
}

// A message says that an earlier deployment starts automatically only while its gate can still open.
func TestApprovalEventOmitsADeploymentAtAClosedGate(t *testing.T) {
	for name, test := range map[string]struct {
		then   func(g *layered, first string)
		branch string // of staging
		named  bool
	}{
		"the time runs":     {func(*layered, string) {}, "main", true},
		"replaced":          {func(g *layered, _ string) { g.push(mistake, correction) }, "main", false},
		"rolled back":       {(*layered).rollBackStaging, "main", false},
		"on another branch": {func(*layered, string) {}, "other", false},
	} {
		t.Run(name, func(t *testing.T) {
			g := newLayered(t, withApproval)
			first := g.env("staging").Active.DeploymentID
			earlier := g.both(mistake)
			approvedByBea(g.lab, earlier)
			test.then(g, first)
			changed := settings(gatedBy("staging"), environment("staging", plainPolicy()))
			withApproval(changed.GetEnvironments()[0].GetPolicy())
			changed.Environments[1].Branch = test.branch
			changed.Notifications = []*pb.NotificationValue{hook("chat")}
			g.ok(g.submit("admin", &pb.SetSettings{Settings: changed}))
			newer := g.commit("production", "newer000")
			if d := g.deployment(earlier); !d.State.Waiting() {
				t.Fatalf("the earlier deployment is %s", d.State)
			}
			events := slices.Collect(g.state.Undelivered("chat"))
			if len(events) != 1 || events[0].DeploymentID != newer || (events[0].EarlierID == earlier) != test.named {
				t.Errorf("%+v", events)
			}
		})
	}
}

func TestAncestryUnknown(t *testing.T) {
	gate := &fsm.Policy{After: &fsm.Gate{}}
	for name, d := range map[string]fsm.Deployment{
		"unknown": {Policy: gate}, "first, with a gate of its own": {First: true, NextPolicy: gate},
		"no gate": {First: true, Policy: &fsm.Policy{}}, "overridden": {Policy: gate, Overridden: true}, "known": {Policy: gate, Head: "c2"},
	} {
		d.State = fsm.Pending
		if got := d.AncestryUnknown(&fsm.Environment{LatestCommit: "c2"}); got != (name == "unknown" || d.NextPolicy != nil) || len(d.Policies()) > 1 != (d.NextPolicy != nil) {
			t.Errorf("%s: %t", name, got)
		}
	}
}

func TestGateOfTheActivePolicyCounts(t *testing.T) {
	l := newLab(t, environment("production", nil), environment("staging", plainPolicy()))
	l.deploy("staging", "c1")
	l.env("staging").Active.Policy = &fsm.Policy{After: &fsm.Gate{Environment: "production"}}
	if gates := maps.Collect(l.state.Gates()); len(gates) != 1 || gates[l.env("staging")].Environment != "production" || len(maps.Collect(fsm.New().Gates())) > 0 {
		t.Errorf("%v", gates)
	}
}
