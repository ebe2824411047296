package leader

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// reviewRig is a rig in the fourth format, with the environments prod and stage and a repository in memory.
type reviewRig struct {
	*rig
	watcher *BranchWatcher
	// branch has the commits that lead to the head, and layers those of each commit that was ever made.
	branch []string
	layers map[string][]string
}

func newReviewRig(t *testing.T, gate *pb.GateValue) *reviewRig {
	r := &reviewRig{rig: newDataRig(t).rig, layers: map[string][]string{}}
	r.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: &pb.SettingsValue{Environments: []*pb.EnvironmentValue{
		{Name: "prod", Branch: "main", Policy: &pb.PolicyValue{After: gate}}, {Name: "stage", Branch: "main", Policy: &pb.PolicyValue{}},
	}}}}})
	r.watcher = r.newWatcher()
	r.in.heads = map[string]string{}
	return r
}

// read responds as Git would. The author of a commit has the commit's name.
func (r *reviewRig) read(request gitsync.Request) (*gitsync.Result, error) {
	var layers []string
	for _, layer := range r.layers[request.Commit] {
		id, access, _ := strings.Cut(layer+":public", ":")
		access, _, _ = strings.Cut(access, ":")
		layers = append(layers, fmt.Sprintf(`{"id":%q,"title":"T","datasource":"d","table":%[1]q,"geometryColumn":"g","geometryType":"Point","srid":4326,"access":%q}`, id, access))
	}
	fetched := &gitsync.Result{Commit: gitsync.CommitInfo{SHA: request.Commit}, ChangedFiles: 3, RelevantFiles: 2, Files: []gitsync.File{
		{Path: parser.DataSourcesPath(request.Environment), Content: []byte(`{"datasources":[{"id":"d","type":"PostgreSQL","connectionString":"Host=db"}]}`)},
		{Path: parser.MetadataPath(request.Environment), Content: []byte(`{"services":[{"id":"s","title":"S","layers":[` + strings.Join(layers, ",") + `]}]}`)},
		{Path: parser.AppSettingsPath(request.Environment), Content: []byte(`{"Ogc":{"Access":"public"}}`)},
	}}
	deployed := slices.Index(r.branch, request.Deployed)
	if request.Deployed != "" && deployed < 0 {
		fetched.Relation = gitsync.Rewritten
	}
	for _, commit := range r.branch[deployed+1 : max(deployed, slices.Index(r.branch, request.Commit))+1] {
		fetched.Contributions = append(fetched.Contributions, gitsync.Contribution{Name: commit, Email: commit, Role: "author", Commit: commit})
	}
	return fetched, nil
}

// push records a new commit, and returns the id of its deployment in prod. A layer is an id, such as "roads", or an id
// and its access, such as "wells:private".
func (r *reviewRig) push(commit string, layers ...string) (id string) {
	r.in.Now += 1000
	r.branch = append(r.branch, commit)
	r.layers[commit] = layers
	r.in.heads["main"] = commit
	poll := &pb.ObservePoll{Branch: "main", Head: commit}
	for _, name := range []string{"stage", "prod"} {
		env := r.store.State().Environment(name)
		c := r.watcher.Find(r.store.State(), env, commit, r.read).Candidate
		r.upload(c)
		command := c.command(env.Sequence, r.in.Now)
		command.Risks = riskDigests(c.plan)
		id = r.apply(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: command}}).DeploymentID
		poll.Findings = append(poll.Findings, &pb.PollFinding{Environment: name, Commit: commit, Digest: c.Digest})
	}
	r.apply(&pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: poll}})
	return id
}

// step carries out what one reconciliation decides about the environments, and reports whether there was anything.
func (r *reviewRig) step() (busy bool) {
	d := r.decide()
	for _, p := range d.Proposals {
		if strings.HasPrefix(p.Key, "env/") {
			r.apply(p.Payload)
			busy = true
		}
	}
	for _, q := range d.Questions {
		r.in.Answers[q] = Answer{Incarnation: q.Node + "1", Accepted: true}
		busy = true
	}
	return busy
}

func (r *reviewRig) deploy() {
	for r.step() {
	}
}

// review evaluates the reviews of one reconciliation, and returns their keys.
func (r *reviewRig) review() (keys []string) {
	for _, review := range r.decide().Reviews {
		commands, err := r.watcher.fork().Review(r.store.State(), review, r.read)
		if err != nil || review.Branch != "main" {
			r.t.Fatalf("%+v: %v", review, err)
		}
		for _, command := range commands {
			r.apply(command)
		}
		keys = append(keys, review.key())
	}
	return keys
}

func (r *reviewRig) deployment(id string) *fsm.Deployment { return r.store.State().Deployment(id) }

// I18: a deployment that was planned while another one was applied gets plan, risk and contributors against that one.
func TestI18PlanFollowsTheActiveVersion(t *testing.T) {
	r := newReviewRig(t, nil)
	r.push("c1", "roads", "parks")
	r.deploy()
	r.push("c2", "roads", "parks", "wells")
	r.step()
	id := r.push("c3", "roads", "parks", "trees")
	if keys := r.review(); len(keys) > 0 || r.deployment(id).Risk != fsm.Medium || len(r.deployment(id).Contributors) != 2 {
		t.Fatalf("while c1 is active: %q, %+v", keys, r.deployment(id))
	}
	r.deploy()
	if keys := r.review(); r.env().DeployedCommit() != "c2" || len(keys) != 2 || keys[0] != "plan/prod/"+id {
		t.Fatalf("%s is deployed, and the reviews are %q", r.env().DeployedCommit(), keys)
	}
	d := r.deployment(id)
	plan, err := plans.Decode(d.Plan)
	if err != nil || len(plan.Removed) != 1 || plan.Removed[0].ID != "wells" || len(plan.Added) != 1 || d.Risk != fsm.High || len(d.Risks) != riskDigestSize {
		t.Errorf("the risk is %v, and the plan %+v, %v", d.Risk, plan, err)
	}
	if d.PreviousCommit != "c2" || d.Rewritten || d.ChangedFiles != 3 || d.RelevantFiles != 2 || len(d.Contributors) != 1 || d.Contributors[0].Commit != "c3" {
		t.Errorf("%+v", d)
	}
	if last := d.History[len(d.History)-1].Message; last != "planned again against c2: risk High" { // a removal only hides data
		t.Errorf("the history ends with %q", last)
	}
	r.deploy()
	if r.env().DeployedCommit() != "c3" {
		t.Errorf("%s is deployed", r.env().DeployedCommit())
	}
}

// I18: against the version that has become active meanwhile, the deployment publishes a private layer.
func TestI18NewPlanNamesItsNewRisk(t *testing.T) {
	r := newReviewRig(t, nil)
	r.push("c1", "roads", "parks")
	r.deploy()
	r.push("c2", "roads", "parks:private")
	r.step()
	id := r.push("c3", "roads", "parks", "trees")
	r.deploy()
	r.review()
	history := r.deployment(id).History
	if !slices.ContainsFunc(history, func(line fsm.Transition) bool { return strings.Contains(line.Message, "lacked: Layer parks") }) {
		t.Errorf("nothing names the new risk: %+v", history)
	}
}

// A gate gets the layers of both environments, and the time.
func TestGateGetsManifestsAndTheTime(t *testing.T) {
	for healthyFor, timed := range map[int64]bool{0: false, 3_600_000: true} {
		r := newReviewRig(t, &pb.GateValue{Environment: "stage", HealthyForMs: healthyFor})
		id := r.push("c1", "roads", "wells")
		r.deploy()
		stage := r.store.State().Environment("stage")
		if keys := r.review(); !slices.Equal(keys, []string{"manifest/stage/" + stage.Active.Digest, "manifest/prod/" + r.deployment(id).Digest}) || len(r.review()) > 0 {
			t.Fatalf("the reviews are %q", keys)
		}
		if e := r.deployment(id).Evidence; e == nil || !slices.Contains(e.Tried, "roads") || !slices.Contains(e.Tried, "wells") {
			t.Errorf("the evidence is %+v", e)
		}
		observes := func() bool {
			return slices.ContainsFunc(r.decide().Proposals, func(p Proposal) bool { return p.Payload.GetObserveGates().GetDueMs() == r.in.Now })
		}
		r.in.Now += gateHeartbeat - 1
		if observes() || (timed && r.decide().Wake != r.in.Now+1) {
			t.Errorf("healthy for %d, too early: %s", healthyFor, r.show(r.decide()))
		}
		r.in.Now++
		if observes() != timed {
			t.Errorf("healthy for %d: %s", healthyFor, r.show(r.decide()))
		}
		r.in.ClockTrusted = false
		if observes() {
			t.Error("a clock that no majority confirms moves the gate")
		}
	}
}

// A deployment at a gate is superseded if its commit leaves the branch. The leader checks this after it has
// recorded the new head.
func TestCommitAtAGateHasToStayOnTheBranch(t *testing.T) {
	for amended, want := range map[bool]fsm.DeploymentState{false: fsm.Pending, true: fsm.Superseded} {
		r := newReviewRig(t, &pb.GateValue{Environment: "stage", HealthyForMs: 3_600_000})
		id := r.push("c1", "roads")
		r.deploy()
		r.review()
		if amended {
			r.branch = nil
		}
		r.push("c2", "roads", "wells")
		r.in.heads["main"] = "c3"
		if keys := r.review(); slices.Contains(keys, "ancestry/prod/"+id) {
			t.Errorf("while a newer head is not on record: %q", keys)
		}
		r.in.heads["main"] = "c2"
		if keys := r.review(); !slices.Equal(keys, []string{"ancestry/prod/" + id}) || r.deployment(id).State != want || len(r.review()) > 0 {
			t.Errorf("amended %t: %q, %v", amended, keys, r.deployment(id).State)
		}
	}
}

// A deployment lifts the restrictions of the layers that it publishes, and not of those that it removes.
func TestDeploymentLiftsOnlyWhatItPublishes(t *testing.T) {
	r := newReviewRig(t, nil)
	r.push("c1", "roads", "parks:private", "wells:private")
	r.deploy()
	r.push("c2", "roads", "parks")
	r.deploy()
	got := r.store.State().Restrictions("prod")
	if r.env().DeployedCommit() != "c2" || !slices.Contains(got, "layer wells s") || strings.Contains(fmt.Sprint(got), "parks") {
		t.Errorf("%s is deployed with the restrictions %q", r.env().DeployedCommit(), got)
	}
}

func TestReviewThatIsNotNeededAnyMoreProposesNothing(t *testing.T) {
	r := newReviewRig(t, nil)
	id := r.push("c1", "roads")
	for _, kind := range []reviewKind{reviewPlan, reviewAncestry} {
		for _, object := range []string{id, "gone"} {
			if commands, err := r.watcher.Review(r.store.State(), Review{kind: kind, environment: "prod", object: object}, r.read); commands != nil || err != nil {
				t.Errorf("%s of %s: %v, %v", kind, object, commands, err)
			}
		}
	}
}

// If the head's files are refused, the history says whether a commit is behind it.
func TestAncestryBehindAHeadThatCannotBeRead(t *testing.T) {
	r := newReviewRig(t, nil)
	for name, test := range map[string]struct {
		head, own       error
		since           []gitsync.Contributor
		onBranch, fails bool
	}{
		"behind it":   {head: gitsync.ErrRejectedTree, onBranch: true},
		"beside it":   {head: gitsync.ErrRejectedTree, since: []gitsync.Contributor{{Name: "Ann"}}},
		"gone":        {head: gitsync.ErrRejectedTree, own: gitsync.ErrCommitNotFound},
		"Git is down": {head: gitsync.ErrUnavailable, fails: true},
		"it went":     {head: gitsync.ErrRejectedTree, own: gitsync.ErrUnavailable, fails: true},
	} {
		got, err := r.watcher.onBranch(&fsm.Environment{Name: "prod", LatestCommit: "c2"}, &fsm.Deployment{Commit: "c1"}, func(request gitsync.Request) (*gitsync.Result, error) {
			if request.Commit == "c2" {
				return nil, test.head
			}
			return &gitsync.Result{Contributors: test.since}, test.own
		})
		if got != test.onBranch || (err != nil) != test.fails {
			t.Errorf("%s: %t, %v", name, got, err)
		}
	}
}

func TestAncestryIsCheckedOnlyAtARecordedHead(t *testing.T) {
	for _, test := range []struct {
		recorded, polled string
		found            *Candidate
		want             bool
	}{{"c1", "c1", nil, true}, {"c1", "c1", &Candidate{Commit: "c1"}, true}, {"c1", "c1", &Candidate{Commit: "c2"}, false}, {"c1", "c2", nil, false}, {"", "", nil, false}} {
		in := Inputs{heads: map[string]string{"main": test.polled}, Candidates: map[string]*Candidate{"prod": test.found}}
		if got := in.headRecorded(&fsm.Environment{Name: "prod", Branch: "main", LatestCommit: test.recorded}); got != test.want {
			t.Errorf("%+v: %t", test, got)
		}
	}
}

// A review depends on the head's files in its own environment, and not on the head's id.
func TestCommitWritesNoReviewOfUntouchedEnvironments(t *testing.T) {
	r := newReviewRig(t, nil)
	settings := &pb.SettingsValue{}
	for i := range 300 {
		policy := &pb.PolicyValue{RequiresApproval: true, MinimumApprovers: 1}
		settings.Environments = append(settings.Environments, &pb.EnvironmentValue{Name: fmt.Sprint("team", i), Branch: "main", Policy: policy})
	}
	r.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: settings}}})
	digests := map[string]string{}
	push := func(commit string, touched []*pb.EnvironmentValue, layers ...string) {
		r.branch = append(r.branch, commit)
		r.layers[commit] = layers
		r.in.heads["main"] = commit
		for _, e := range touched {
			env := r.store.State().Environment(e.GetName())
			c := r.watcher.Find(r.store.State(), env, commit, r.read).Candidate
			r.upload(c)
			r.apply(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: c.command(env.Sequence, r.in.Now)}})
			digests[env.Name] = c.Digest
		}
		poll := &pb.ObservePoll{Branch: "main", Head: commit}
		for _, e := range settings.GetEnvironments() {
			poll.Findings = append(poll.Findings, &pb.PollFinding{Environment: e.GetName(), Commit: commit, Digest: digests[e.GetName()]})
		}
		r.apply(&pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: poll}})
	}
	push("c1", settings.GetEnvironments(), "roads")
	r.deploy()

	push("c2", settings.GetEnvironments()[:1], "roads", "wells")
	for _, p := range r.decide().Proposals {
		if stored := p.Payload.GetStoreReviews(); stored != nil && stored.GetEnvironment() != "team0" {
			t.Errorf("the leader stores %v", stored)
		}
	}
	for _, e := range settings.GetEnvironments() {
		waiting := r.store.State().Environment(e.GetName()).Waiting
		if len(waiting) != 1 || len(r.deployment(waiting[0]).Review.Reasons) != 1 {
			t.Fatalf("%s has the waiting deployments %q, want one with one reason", e.GetName(), waiting)
		}
	}
}
