package leader

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// pipelineRig is an Executor whose background jobs run only when the test says so, with a decider and a real state machine.
// A commit gives each environment some data files by their names. Those that start with "large" are deferred until they are
// downloaded, and those that end with "broken" are no GeoJSON.
type pipelineRig struct {
	*rig
	pipelines *Pipelines
	decider   *Decider
	uptime    time.Duration
	polls     uint64

	commits map[string]map[string][]string
	// branch has the commits that lead to the head.
	branch []string
	stored map[string]bool
	// forgets are files that the store does not keep. failure is the result of downloads, and readFailure that of other reads.
	forgets              map[string]bool
	failure, readFailure error
	// alter changes the result of each layer's comparison. It may be nil.
	alter func(*plans.LayerData)

	jobs []func() func()
	// log has what the jobs did.
	log []string
}

func newPipelineRig(t *testing.T, environments ...*pb.EnvironmentValue) *pipelineRig {
	r := &pipelineRig{rig: newRig(t), decider: NewDecider(), commits: map[string]map[string][]string{}, stored: map[string]bool{}}
	r.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{
		Reason: "test", Settings: &pb.SettingsValue{PollIntervalMs: 30_000, Environments: environments},
	}}})
	r.pipelines = NewPipelines(r.newWatcher(), r)
	r.pipelines.compare = r.compare
	r.pipelines.planned = func(context.Context, *Candidate) {}
	r.pipelines.watcher.Compare = func(_, _ *model.Model, _ func(string) io.WriterTo) []plans.LayerData { return nil }
	return r
}

// environment returns the settings of an environment, which is behind a gate if after is given.
func environment(name string, after ...string) *pb.EnvironmentValue {
	e := &pb.EnvironmentValue{Name: name, Branch: "main", Policy: &pb.PolicyValue{RequiresApproval: true}}
	for _, source := range after {
		e.Policy.After = &pb.GateValue{Environment: source}
	}
	return e
}

func (r *pipelineRig) State() *fsm.State { return r.store.State() }

func (r *pipelineRig) Found(_ context.Context, c *Candidate) { r.decider.Found([]*Candidate{c}) }

func (r *pipelineRig) Go(work func() func()) { r.jobs = append(r.jobs, work) }

func (r *pipelineRig) ReadEach(_ context.Context, requests []gitsync.Request, each func(int, *gitsync.Result, error)) {
	for i, request := range requests {
		if r.readFailure != nil {
			each(i, nil, r.readFailure)
		} else {
			each(i, r.read(request), nil)
		}
	}
}

func (r *pipelineRig) Download(ctx context.Context, request gitsync.Request) (*gitsync.Result, error) {
	if ctx.Err() != nil {
		r.log = append(r.log, "cancelled download "+request.Fetch)
		return nil, ctx.Err()
	}
	r.log = append(r.log, "download "+request.Fetch)
	if r.failure != nil {
		return nil, r.failure
	}
	for name := range strings.FieldsSeq(request.Fetch) {
		r.stored[name] = !r.forgets[name]
	}
	return r.read(request), nil
}

func (r *pipelineRig) compare(ctx context.Context, before, after *model.Model, open func(string) io.WriterTo, opening func(string)) []plans.LayerData {
	for _, file := range after.DataFiles() {
		opening(file.SHA256)
		name := strings.TrimSuffix(file.Path[strings.LastIndex(file.Path, "/")+1:], ".geojson")
		if ctx.Err() != nil {
			r.log = append(r.log, "cancelled import "+name)
			return nil
		}
		r.log = append(r.log, "import "+name)
	}
	layers := new(compare.Comparer).Models(ctx, before, after, open)
	for i := range layers {
		if r.alter != nil {
			r.alter(&layers[i])
		}
	}
	return layers
}

func (r *pipelineRig) read(request gitsync.Request) *gitsync.Result {
	fetched := &gitsync.Result{Commit: gitsync.CommitInfo{SHA: request.Commit}, Relation: gitsync.FastForward}
	if request.Deployed != "" && !slices.Contains(r.branch, request.Deployed) {
		fetched.Relation = gitsync.Rewritten
	}
	folder := "environments/" + request.Environment + "/"
	var sources, layers []string
	for _, name := range r.commits[request.Commit][request.Environment] {
		sources = append(sources, fmt.Sprintf(`{"id": %[1]q, "type": "GeoJSON", "path": "data/%[1]s.geojson"}`, name))
		layers = append(layers, fmt.Sprintf(`{"id": %[1]q, "title": "T", "datasource": %[1]q, "geometryType": "Point", "srid": 4326}`, name))
		if strings.HasPrefix(name, "large") && !r.stored[name] && !slices.Contains(strings.Fields(request.Fetch), name) {
			fetched.Deferred = append(fetched.Deferred, name)
			continue
		}
		data := fmt.Appendf(nil, `{"type":"FeatureCollection","features":[{"type":"Feature","geometry":{"type":"Point","coordinates":[7,47]},"properties":{"name":%q}}]}`, name)
		if strings.HasSuffix(name, "broken") {
			data = data[:60]
		}
		fetched.Files = append(fetched.Files, gitsync.File{Path: folder + "data/" + name + ".geojson", Content: data, SHA256: versioncodec.Digest(data), Size: int64(len(data))})
	}
	fetched.Files = append(fetched.Files,
		gitsync.File{Path: folder + "datasources.json", Content: []byte(`{"datasources": [` + strings.Join(sources, ",") + `]}`)},
		gitsync.File{Path: folder + "metadata.json", Content: []byte(`{"services": [{"id": "s", "title": "S", "layers": [` + strings.Join(layers, ",") + `]}]}`)})
	return fetched
}

// push adds a commit, given as "environment: file file", and polls.
func (r *pipelineRig) push(commit string, contents ...string) {
	r.commits[commit] = map[string][]string{}
	r.branch = append(r.branch, commit)
	for _, content := range contents {
		name, files, _ := strings.Cut(content, ":")
		r.commits[commit][name] = strings.Fields(files)
	}
	r.poll()
}

func (r *pipelineRig) poll() {
	r.polls++
	poll := Poll{Branch: "main", Head: r.branch[len(r.branch)-1], Generation: r.polls, NextPoll: int64(r.polls)}
	sightings, _ := r.pipelines.watcher.Sight(r.State(), poll.Head, nil) // no tags are followed
	r.decider.Seen(sightings)
	candidates := r.pipelines.Advance(r.t.Context(), &poll)
	r.decider.Pin("main", r.pipelines.Pinned())
	r.decider.Polled(poll, candidates)
	r.settle()
}

// run lets the oldest jobs run to their ends.
func (r *pipelineRig) run(count int) {
	for range count {
		job := r.jobs[0]
		r.jobs = r.jobs[1:]
		job()()
		r.settle()
	}
}

func (r *pipelineRig) runAll() {
	for steps := 0; len(r.jobs) > 0; steps++ {
		if steps > 100 {
			r.t.Fatalf("the jobs do not end: %v", r.log)
		}
		r.run(1)
	}
}

// settle carries out the decider's proposals and uploads. Nobody approves, so deployments keep waiting.
func (r *pipelineRig) settle() {
	for range 50 {
		r.uptime += time.Second
		r.in.Now += 1000
		actions := r.decider.Look(Observation{
			State: r.State(), Now: r.in.Now, Uptime: r.uptime, Voters: r.in.Voters, Members: r.in.Members,
			Silence: func(string) time.Duration { return 0 },
		})
		for _, action := range actions.Begin {
			r.carryOutAction(action)
		}
	}
}

func (r *pipelineRig) carryOutAction(action Action) {
	switch {
	case action.Upload != nil:
		r.upload(action.Upload)
	case action.Proposal != nil:
		r.apply(action.Proposal)
		r.decider.Executed(action.Proposal)
		r.replicate(action.Proposal.GetReserveData())
	}
	r.decider.Finish(action.Key, r.uptime, true)
}

// expectLog checks what the jobs did since the last call.
func (r *pipelineRig) expectLog(want ...string) {
	r.t.Helper()
	if !slices.Equal(r.log, want) {
		r.t.Fatalf("the jobs did %q, want %q", r.log, want)
	}
	r.log = nil
}

// expectRecorded checks the commits that polls have recorded, given as "environment commit".
func (r *pipelineRig) expectRecorded(want ...string) {
	r.t.Helper()
	var got []string
	for env := range r.State().Environments() {
		if env.LatestCommit != "" {
			got = append(got, env.Name+" "+env.LatestCommit)
		}
	}
	if !slices.Equal(got, want) {
		r.t.Fatalf("recorded: %q, want %q", got, want)
	}
}
