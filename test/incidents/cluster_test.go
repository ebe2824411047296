package incidents

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/change/review/reviewtest"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/leader"
)

const (
	production  = "production"
	staging     = "staging"
	development = "development"
	branch      = "main"
	node        = "node1"
	// onCall is the admin who handles the incident, and job a pipeline.
	onCall = "admin"
	job    = "job"
)

// setup is one kind of policy and settings.
type setup struct {
	name                         string
	approvals, rollbackApprovals bool
	// trusting needs no approval after a force push or a rollback.
	trusting bool
	// cautious needs approval from the risk High on, and the others only for Critical.
	cautious       bool
	noAutoRollback bool
	gated, tags    bool
	historyLimit   uint32
	// chained has three environments, and a team instead of an operator.
	chained bool
	// audited is chained with the ledger as its judge.
	audited bool
	// twoApprovers need two people for each approval in production, and timed gates last for trialTime.
	twoApprovers, timed bool
	// tested has a test at the gate of production.
	tested bool
	// earlier has not finished the upgrade from format 13.
	earlier bool
}

const trialTime = 20 * time.Second

func (s setup) format() uint32 {
	if s.earlier {
		return format.LayerHolds
	}
	return fsm.FormatVersion
}

func (s setup) environment(name string) *pb.EnvironmentValue {
	p := policy.Default(production)
	p.RequiresApproval = s.approvals
	p.MinimumApprovers = 1
	p.MinimumRiskLevelForApproval = model.RiskCritical
	if s.cautious {
		p.MinimumRiskLevelForApproval = model.RiskHigh
	}
	p.ApprovalTimeout = time.Hour
	p.RollbackRequiresApproval = s.rollbackApprovals
	p.AutoRollback = !s.noAutoRollback
	if s.trusting {
		p.ForcePush = policy.Allow
		p.AfterRollback = policy.Auto
	}
	if s.gated {
		p.After = policy.Gate{Environment: staging}
	}
	if position := slices.Index(chain[:], name); s.chained && position > 0 {
		p.After = policy.Gate{Environment: chain[position-1]}
	}
	if s.timed && name == production {
		p.After.HealthyFor = trialTime
	}
	if s.tested && name == production {
		p.After.Tests = smoke
		p.After.TestTimeout = testTimeout
	}
	if s.tested && name != production {
		p.RequiresApproval = false
	}
	if s.twoApprovers && name == production {
		p.MinimumApprovers = 2
	}
	p.Feeds = layerOf[feed]
	return &pb.EnvironmentValue{Name: name, Branch: branch, Policy: must(p.Value())}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// incident is a one-node cluster with its repository and its operator.
type incident struct {
	operator
	repository
	team   team
	ledger ledger
	ci     ci
	state  *fsm.State
	now    int64
	api    *statusNode
	backup *backup
	// blobs has the node's data files. Forks share it, because no file is ever deleted.
	blobs *blobstore.Store
	// stalled means that the node does not finish staging in production.
	stalled bool
	// decider and watcher are the leader's memory. They are nil after a failover.
	decider *leader.Decider
	watcher *leader.BranchWatcher
	steps   []string
}

// newIncident returns a cluster whose readers have had v1 and v2, and now get v3. It has just been backed up.
func newIncident(t *testing.T, s setup, api *statusNode) *incident {
	i := &incident{rules: s, state: fsm.New(), now: 1_790_000_000_000, api: api}
	i.blobs = must(blobstore.Open(blobstore.Config{Directory: filepath.Join(t.TempDir(), "data")}))
	settings := &pb.SettingsValue{
		PollIntervalMs: 30_000, HistoryLimit: s.historyLimit, Environments: []*pb.EnvironmentValue{setup{}.environment(production)},
	}
	i.mustLead(&pb.Payload{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{ClusterId: "id", Settings: settings}}})
	i.mustLead(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: node, Incarnation: node, Voter: true}}})
	i.mustLead(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{NodeId: node, Incarnation: node, Available: true, Format: fsm.FormatVersion}}})
	i.mustLead(&pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: s.format()}}})
	settings.Environments = []*pb.EnvironmentValue{s.environment(production)}
	if s.gated {
		settings.Environments = append(settings.Environments, setup{trusting: true}.environment(staging))
	}
	if s.chained {
		settings.Environments = append(settings.Environments, s.environment(staging), setup{trusting: true}.environment(development))
	}
	i.decide(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: settings, Reason: "setup"}}})
	for range 3 {
		i.take("commit")
		i.take("approve")
		if s.chained {
			i.takeAsTeam("approve-staging")
		}
		if s.tested {
			i.takeAudited("start")
			i.takeAudited("pass")
		}
		if s.timed {
			i.wait(trialTime)
		}
	}
	expect(i.servedIn(production).revisions[data] == 3, "the first deployments end with %s", i.servedIn(production))
	i.take("backup")
	i.steps = nil
	return i
}

// fork returns an independent copy. It has a new leader, because a leader's memory cannot be copied.
func (i *incident) fork() *incident {
	other := *i
	other.decider = nil
	return &other
}

func (i *incident) env() *fsm.Environment { return i.state.Environment(production) }

func (i *incident) servedIn(environment string) version {
	return i.lookup(i.state.Environment(environment).Active.Commit).version
}

func (i *incident) lead(payload *pb.Payload) *fsm.Refusal {
	return i.apply(fsm.Header{Term: 1}, payload).Refusal
}

func (i *incident) mustLead(payload *pb.Payload) {
	refusal := i.lead(payload)
	expect(refusal == nil, "%v is refused: %v", payload, refusal)
}

func (i *incident) request(payload *pb.Payload) *fsm.Refusal { return i.requestAs(onCall, payload) }

func (i *incident) requestAs(caller string, payload *pb.Payload) *fsm.Refusal {
	return i.apply(fsm.Header{Caller: &pb.Caller{Identity: caller, Authentication: "token"}}, payload).Refusal
}

func (i *incident) decide(payload *pb.Payload) { i.decideAs(onCall, payload) }

func (i *incident) decideAs(caller string, payload *pb.Payload) {
	refusal := i.requestAs(caller, payload)
	expect(refusal == nil, "%v is refused: %v", payload, refusal)
}

// apply commits a command, and shows the operator what anybody can see of its effects.
func (i *incident) apply(header fsm.Header, payload *pb.Payload) fsm.Result {
	header.Proposer = node
	header.ProposedAt = i.now
	header.Format = i.state.Meta().Format
	before := i.env()
	next, result, err := fsm.Apply(i.state, fsm.Entry{Index: i.state.Index() + 1, Term: 1, Data: must(fsm.Encode(header, payload))})
	expect(err == nil, "the node halts: %v", err)
	previous := i.state
	i.state = next
	after := i.env()
	switch {
	case before == nil, payload.GetRestoreBackup() != nil:
	case i.rules.audited:
		i.showLedger(previous)
	case i.rules.chained:
		i.showTeam(previous)
	case after.LastActivation != before.LastActivation:
		i.seesReadersGet(i.lookup(after.Active.Commit).version)
	case before.Operation == nil && after.Operation != nil && after.Operation.Kind == fsm.Deploy:
		id := after.Operation.TargetID
		i.seesDeploymentStart(i.commitOf(id), i.planOf(id), i.head.version)
	}
	return result
}

func (i *incident) commitOf(deployment string) *commit {
	return i.lookup(i.state.Deployment(deployment).Commit)
}

// plan is what an approver is told about refusals.
type plan struct{ rolledBack []string }

func (p plan) warnsOf(layer string) bool { return slices.Contains(p.rolledBack, layer) }

func (i *incident) planOf(deployment string) (p plan) {
	for _, reason := range i.state.Deployment(deployment).Review.Reasons {
		if reason.Code == "held" {
			subjects, _, _ := strings.Cut(reason.Message, ", because ")
			p.rolledBack = append(p.rolledBack, strings.Fields(strings.ReplaceAll(subjects, ",", ""))...)
		}
	}
	return p
}

// approval returns the command of a person who has read a deployment's reasons, and accepts them.
func (i *incident) approval(id string) *pb.Payload {
	command := &pb.ApproveCommand{DeploymentId: id, AcceptedKeys: reviewtest.ExplicitKeys(i.state, id)}
	return &pb.Payload{Command: &pb.Payload_Approve{Approve: command}}
}

// wait lets time pass. Only a new leader accepts that its clock jumps.
func (i *incident) wait(d time.Duration) {
	i.now += d.Milliseconds()
	i.failover()
	i.settle()
}

// settle lets the leader work until a poll changes nothing.
func (i *incident) settle() {
	if i.decider == nil {
		i.decider = leader.NewDecider()
		i.watcher = leader.NewBranchWatcher(i.state.Settings(), branch, i.blobs)
		i.decider.Heard(node, &pb.GetNodeStatusResponse{NowMs: i.now}, i.now)
	}
	for range 10 {
		before := i.progress()
		i.poll()
		if reread := i.work(); !reread && before == i.progress() {
			return
		}
	}
	expect(false, "the cluster does not come to rest")
}

// progress changes whenever another poll could find something new.
func (i *incident) progress() (text string) {
	for env := range i.state.Environments() {
		text += fmt.Sprint(env.Base(), env.Operation != nil)
	}
	return text
}

func (i *incident) tag() string {
	if !i.rules.tags {
		return ""
	}
	return fmt.Sprintf("v1.0.%d", i.moves)
}

func (i *incident) poll() {
	poll := i.watcher.Begin(i.state)
	poll.Head = i.head.id
	poll.Tag = i.tag()
	sightings := map[string]leader.Sighting{}
	var found []*leader.Candidate
	for _, env := range i.watcher.Watched(i.state) {
		sighting := leader.Sighting{Head: i.head.id}
		for _, id := range env.Waiting {
			if i.rules.tags && !i.head.contains(i.commitOf(id).id) { // a reset deletes the tags of the dropped commits
				sighting.Untagged = append(sighting.Untagged, id)
			}
		}
		sightings[env.Name] = sighting
		if c := i.watcher.Find(i.state, env, i.head.id, i.read).Candidate; c != nil {
			found = append(found, c)
			i.recordHead(c)
		}
	}
	i.decider.Seen(sightings)
	i.decider.Polled(poll, found)
}

// recordHead adds the head to the commit graph, as the leader's poller does.
func (i *incident) recordHead(c *leader.Candidate) {
	if i.state.CommitGraph(c.Environment).Head() == i.head.id {
		return
	}
	head := &pb.CommitValue{Id: i.head.id, Files: i.head.version.String(), Digest: c.Digest}
	if i.head.parent != nil {
		head.Parents = []string{i.head.parent.id}
	}
	graph := &pb.CommitGraphValue{Environment: c.Environment, Commits: []*pb.CommitValue{head}}
	i.mustLead(&pb.Payload{Command: &pb.Payload_RecordCommits{RecordCommits: &pb.RecordCommits{Graphs: []*pb.CommitGraphValue{graph}}}})
}

// work executes the decider's actions until there are none. It reports whether the decider wants another poll.
func (i *incident) work() (reread bool) {
	for range 100 {
		i.reportData()
		actions := i.decider.Look(leader.Observation{
			State: i.state, Now: i.now, Voters: []string{node}, Members: []string{node},
			Silence: func(string) time.Duration { return 0 },
		})
		progressed := false
		for _, action := range actions.Begin {
			progressed = i.execute(action) || progressed
			i.decider.Finish(action.Key, 0, true)
		}
		if !progressed && !i.approveInStaging() {
			return len(actions.Reread) > 0
		}
	}
	panic(surprise("the leader repeats itself"))
}

// reportData records that the node has the data files that the state expects, as its replicator does.
func (i *incident) reportData() {
	report := &pb.RecordData{NodeId: node, Incarnation: node, Index: i.state.Index()}
	for file := range i.state.DataFiles() {
		if len(i.state.Holders(file)) == 0 && i.blobs.Has(file.SHA256) {
			report.Held = append(report.Held, file.SHA256)
		}
	}
	if len(report.GetHeld()) > 0 {
		i.mustLead(&pb.Payload{Command: &pb.Payload_RecordData{RecordData: report}})
	}
}

// approveInStaging approves what waits there, because publishing a private layer needs that under any policy.
func (i *incident) approveInStaging() bool {
	env := i.state.Environment(staging)
	if env == nil || i.rules.chained {
		return false
	}
	for _, id := range env.Waiting {
		if i.state.Deployment(id).State == fsm.AwaitingApproval {
			i.decide(i.approval(id))
			return true
		}
	}
	return false
}

// execute returns false if the action hangs.
func (i *incident) execute(action leader.Action) bool {
	switch {
	case action.Question != nil:
		return i.respond(*action.Question)
	case action.Upload != nil:
		i.upload(action.Upload)
	case action.Review != nil:
		for _, command := range must(i.watcher.Review(i.state, *action.Review, i.read)) {
			_ = i.lead(command) // after a refusal, the leader plans again
		}
	default:
		if create := action.Proposal.GetCreateDeployment(); create != nil {
			create.Tag = i.tag()
		}
		if i.lead(action.Proposal) == nil {
			i.decider.Executed(action.Proposal)
		}
	}
	return true
}

// respond plays the node. Flaws show only in production, so that they pass a gate.
func (i *incident) respond(q leader.Question) bool {
	accepted := true
	if q.Environment == production {
		if i.stalled {
			return false
		}
		found := i.commitOf(i.env().Operation.TargetID).version.flaw
		accepted = found != rejected && (found != failing || !q.Verify)
	}
	response := leader.Answer{Incarnation: node, Accepted: accepted}
	if !accepted {
		response.Problems = []string{"a layer fails"}
	}
	i.decider.Answered(q, response)
	return true
}

func (i *incident) upload(c *leader.Candidate) {
	for chunk := range leader.Chunks(c, c.Digest, compress(c.Encoded), fsm.MaxChunk) {
		i.mustLead(chunk)
	}
}

// compressed caches the results of compress. All incidents use the same few files.
var compressed sync.Map

func compress(raw []byte) []byte {
	packed, ok := compressed.Load(string(raw))
	if !ok {
		packed = versioncodec.Compress(raw)
		compressed.Store(string(raw), packed)
	}
	return packed.([]byte)
}
