package stories

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// exposureStory is a story about who can read what. Staging is private as a whole, as the manual recommends.
type exposureStory struct {
	*story
	http *http.Client
	// tokens has that of a reader for each service.
	tokens map[string]string
	// connection leads to a database with the schema gis, if the story has one.
	connection string

	rows  map[int]origin
	towns map[string]town
	// branch has the commits that lead to the head.
	branch []string
	// served is what production served last, and remembered the cells that were private and have not been public since.
	served     version
	remembered map[cell]bool
	approvals  map[string][]approval
}

// approval is the plan that an approver saw, and the head of the branch at that time.
type approval struct {
	plan *pb.Plan
	head string
}

// I5, I19, I21: what an audience newly reaches was in the approved plan, with at least the design's risk. Nothing that was
// dropped or corrected starts automatically, and harmless edits are Low.
func TestNoEditPublishesUnnoticed(t *testing.T) {
	playExposureStories(t, func(*exposureStory, town) {})
}

// playExposureStories plays stories whose first town prepare may add to.
func playExposureStories(t *testing.T, prepare func(*exposureStory, town)) {
	seed.Each(t, *stories, func(t *testing.T, seed uint64) {
		t.Parallel()
		x := newExposureStory(t, seed, harness.Options{Nodes: 1})
		beginning := x.firstTown()
		prepare(x, beginning)
		x.begin(beginning)
		steps := []func(){
			x.push, x.push, x.push, x.forcePush, x.correct, x.approve, x.overrideCarelessly, func() { x.rollBack(production) },
		}
		for range 4 {
			x.push()
			x.approve()
			for range 2 {
				pick(x.story, steps)()
			}
			x.release()
			if !x.chance(4) {
				x.approve()
				x.release()
			}
		}
	})
}

func newExposureStory(t *testing.T, seed uint64, options harness.Options) *exposureStory {
	options.Secure = true
	x := &exposureStory{
		story: newStory(t, seed, options), tokens: map[string]string{}, rows: map[int]origin{}, towns: map[string]town{},
		remembered: map[cell]bool{}, approvals: map[string][]approval{},
	}
	x.http = &http.Client{Transport: &http.Transport{TLSClientConfig: x.TLS(harness.Credentials{})}, Timeout: harness.DeployWithin}
	t.Cleanup(x.http.CloseIdleConnections)
	// the name in the credentials
	x.inspect = x.check
	x.approvers = []string{""}
	x.approved = func(d *pb.Deployment, plan *pb.Plan) {
		x.approvals[d.GetId()] = append(x.approvals[d.GetId()], approval{plan, x.head})
	}
	return x
}

// firstTown has a public extract beside a private whole, a pattern, and a private file on the nodes.
func (x *exposureStory) firstTown() town {
	t := town{
		Datasets: map[string]*dataset{"homes": x.newDataset("homes", inFile), trails: x.newDataset(trails, inPattern), "wells": x.newDataset("wells", onNodes)},
		Layers: map[string]*exposedLayer{
			"homes":     {Dataset: "homes", Service: "city", Columns: []string{"name", "status"}, Filter: "status <> 'secret'"},
			"homes-all": {Dataset: "homes", Service: "police", Private: true},
			trails:      {Dataset: trails, Service: "city"},
			"wells":     {Dataset: "wells", Service: "firms", Private: true},
		},
		Overrides: map[string]*exposedLayer{}, Threshold: pick(x.story, []string{"Medium", "High", "Critical"}), Gate: x.chance(2),
	}
	if err := os.WriteFile(filepath.Join(x.DataDirectory(), "wells.geojson"), []byte(t.Datasets["wells"].geoJSON(0)), 0o600); err != nil {
		x.t.Fatal(err)
	}
	return t
}

func (x *exposureStory) begin(t town) {
	x.commit(t, "first")
	x.start()
}

func (x *exposureStory) commit(t town, message string, flags ...string) {
	x.write(t, false)
	x.commitFiles(message, flags...)
	x.towns[x.head] = t
	x.branch = append(x.branch, x.head)
}

func (x *exposureStory) push() {
	parent := x.towns[x.head]
	t, what, harmless := x.edit(parent)
	x.commit(t, what)
	x.poll()
	for _, name := range x.Environments {
		d := x.await(name, false).GetCurrentDeployment()
		if d.GetCommit() != x.head {
			continue // nothing changes there, or it waits already
		}
		if d.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_FAILED {
			x.t.Fatalf("%s fails in %s: %s", what, name, d.GetErrorMessage())
		}
		plan := x.plan(&pb.PlanDeploymentRequest{Id: d.GetId()}).GetPlan()
		comparedWithParent := reflect.DeepEqual(x.towns[plan.GetFromCommit()], parent) && (name == staging || reflect.DeepEqual(x.served.reach, intended(parent)))
		if harmless && comparedWithParent && (plan.GetRisk() != low || len(plan.GetBreaking()) > 0) {
			x.t.Fatalf("%s is not harmless in %s: %v", what, name, plan)
		}
	}
}

// forcePush replaces the newest commit.
func (x *exposureStory) forcePush() {
	x.branch = x.branch[:len(x.branch)-1]
	t, what, _ := x.edit(x.towns[x.branch[len(x.branch)-1]])
	x.commit(t, "amended: "+what, "--amend")
	x.poll()
}

// correct publishes a new layer by mistake, approves that, and then commits a correction.
func (x *exposureStory) correct() {
	t := x.towns[x.head].clone()
	id := fmt.Sprint("shelters", x.unique())
	t.Datasets[id] = x.newDataset(id, inFile)
	t.Layers[id] = &exposedLayer{Dataset: id, Service: "city"}
	x.commit(t, "the mistake "+id)
	x.poll()
	x.approve()
	t = t.clone()
	pick(x.story, []func(){
		func() { t.Layers[id].Private = true }, func() { t.Layers[id].Filter = "status = 'open'" },
		func() { t.Layers[id].Columns = []string{"name"} }, func() { delete(t.Layers, id) },
	})()
	x.commit(t, "the correction of "+id)
	x.poll()
}

// overrideCarelessly overrides a common layer without what hides its data. That must fail, and is reverted.
func (x *exposureStory) overrideCarelessly() {
	before := x.towns[x.head]
	t := before.clone()
	id := fmt.Sprint("layer", x.unique())
	t.Layers[id] = &exposedLayer{Dataset: "homes", Service: "city", Private: true}
	if x.chance(2) {
		t.Layers[id] = &exposedLayer{Dataset: "homes", Service: "city", Filter: "zone = 'north'"}
	}
	t.Overrides = map[string]*exposedLayer{id: {Dataset: "homes", Service: "city"}}
	x.write(t, true)
	x.commitFiles("a careless override")
	x.towns[x.head] = t
	x.branch = append(x.branch, x.head)
	x.poll()
	if d := x.await(production, false).GetCurrentDeployment(); d.GetCommit() != x.head || !strings.Contains(d.GetErrorMessage(), "overrides layer "+id) {
		x.t.Fatalf("the override was accepted: %v", d)
	}
	x.branch = x.branch[:len(x.branch)-1]
	t, what, _ := x.edit(before)
	x.commit(t, "amended: "+what, "--amend")
	x.poll()
}

// check crawls production, and judges each new activation.
func (x *exposureStory) check(e *pb.Environment) {
	x.t.Helper()
	if e.GetName() != production || e.GetActivationIndex() == x.checked[production].GetIndex() {
		return
	}
	x.createReaders()
	var activations []*pb.Activation
	var crawled reach
	harness.Eventually(x.t, harness.DeployWithin, func() (err error) {
		activations, err = x.Activations(production)
		if err == nil {
			crawled, err = x.crawl(e.GetActiveDigest())
		}
		return err
	})
	for _, a := range activations[x.checked[production].GetIndex():e.GetActivationIndex()] {
		next := version{x.towns[a.GetCommit()], intended(x.towns[a.GetCommit()])}
		if a.GetKind() != "deploy" {
			next.reach = crawled // the story waits for each rollback
			x.checkRollback(next)
		} else {
			x.checkDeployment(a, next)
		}
		x.remember(next)
		x.checked[production] = a
	}
	if !reflect.DeepEqual(x.served.reach, crawled) {
		x.t.Fatalf("production serves %v, not %v", crawled, x.served.reach)
	}
}

func (x *exposureStory) createReaders() {
	for _, service := range services()[len(x.tokens):] {
		var made struct{ Token string }
		x.CLI("token", "create", "--identity", service, "--role", "reader@production/"+service, "-o", "json").Expect(x.t, 0).Decode(x.t, &made)
		x.tokens[service] = made.Token
	}
}

func (x *exposureStory) remember(v version) {
	x.served = v
	for _, l := range v.reach {
		for c := range l.cells {
			x.remembered[c] = v.find(c, public) == ""
		}
	}
}

// covers says why a plan does not cover all gains, or returns "".
func (x *exposureStory) covers(plan *pb.Plan, gains []gain) string {
	for _, g := range gains {
		earlier := x.served.reach[g.layer]
		rowWasShown := earlier.audience == g.audience && earlier.cells[cell{g.serial, "geometry"}]
		if why := uncovered(plan, g, rowWasShown); why != "" {
			return fmt.Sprintf("%s gain %+v through %s, and %s: %v", g.audience, g.cell, g.layer, why, plan)
		}
	}
	return ""
}

func (x *exposureStory) checkRollback(next version) {
	x.t.Helper()
	gains := x.gains(x.served, next)
	x.t.Logf("rollback: %s", summarize(gains))
	if i := slices.IndexFunc(gains, func(g gain) bool { return g.risk == critical }); i >= 0 {
		x.t.Fatalf("a rollback publishes private data: %+v", gains[i])
	}
	if why := x.covers(x.rollbackPlan, gains); why != "" {
		x.t.Fatal("in a rollback, " + why)
	}
}

func (x *exposureStory) checkDeployment(a *pb.Activation, next version) {
	x.t.Helper()
	gains := x.gains(x.served, next)
	approvals := x.approvals[a.GetDeploymentId()]
	x.t.Logf("deployment of %.7s with %d approvals: %s", a.GetCommit(), len(approvals), summarize(gains))
	if why := x.covers(x.plan(&pb.PlanDeploymentRequest{Id: a.GetDeploymentId()}).GetPlan(), gains); why != "" {
		x.t.Fatal(why)
	}
	if x.served.reach == nil { // the first deployment was overridden
		return
	}
	if !slices.Contains(x.branch, a.GetCommit()) {
		x.t.Fatalf("commit %.7s was deployed after it had left the branch", a.GetCommit())
	}
	threshold := pb.RiskLevel(pb.RiskLevel_value["RISK_LEVEL_"+strings.ToUpper(x.served.Threshold)])
	risky := slices.DeleteFunc(slices.Clone(gains), func(g gain) bool { return g.risk < threshold })
	if len(risky) > 0 && !slices.ContainsFunc(approvals, func(seen approval) bool { return x.covers(seen.plan, risky) == "" }) {
		x.t.Fatalf("nobody approved a plan with %s: %v", summarize(risky), approvals)
	}
	for _, g := range gains {
		informed := func(seen approval) bool { return x.withholds(seen.head, g) }
		if x.withholds(x.head, g) && !slices.ContainsFunc(approvals, informed) {
			x.t.Fatalf("the head withholds %+v, and nobody approved commit %.7s since", g, a.GetCommit())
		}
	}
}

// withholds reports whether the layers of a commit keep a gained cell from its audience. Data updates do not count.
func (x *exposureStory) withholds(commit string, g gain) bool {
	t := x.towns[commit].clone()
	name := x.rows[g.serial].dataset
	if d := t.Datasets[name]; d != nil {
		d.Respelled = true // the most that its filters can let through
	}
	return !g.byData && intended(t).find(x.standIn(g.cell, t), public, g.audience) == ""
}

// summarize names the highest risk of the gains through each layer.
func summarize(gains []gain) string {
	risks := map[string]pb.RiskLevel{}
	for _, g := range gains {
		key := g.layer + " for " + g.audience
		risks[key] = max(risks[key], g.risk)
	}
	var parts []string
	for _, key := range slices.Sorted(maps.Keys(risks)) {
		parts = append(parts, fmt.Sprint(key, " ", risks[key]))
	}
	return "[" + strings.Join(parts, ", ") + "]"
}
