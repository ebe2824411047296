package leader

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// planningDelay is how long work on a commit lasts before it is recorded, so that quick commits cost no entry of the log.
	planningDelay = 500 * time.Millisecond
	// transferDelay replaces planningDelay for a commit that is being replicated. On slow disks even a small commit takes a
	// second for that, and each record of its progress would make its next command wait for one more write.
	transferDelay = 5 * time.Second
	// planningInterval is the least time between two records of the same step.
	planningInterval = 2 * time.Second
	// maxPlanningReports is the number of environments in one command.
	maxPlanningReports = 500
)

// meter has the newest progress of background work. It is safe for concurrent use.
type meter struct {
	latest atomic.Pointer[scheduler.Progress]
}

func (m *meter) report(p scheduler.Progress) { m.latest.Store(&p) }

// Fetched implements gitsync.ProgressReporter.
func (m *meter) Fetched(done, total int64) {
	m.report(scheduler.Progress{Step: scheduler.StepFetch, Done: done, Total: total})
}

// attach returns a context whose jobs are scheduled for an environment's plan, and report to the meter.
func (m *meter) attach(ctx context.Context, environment string) context.Context {
	return scheduler.WithRequester(ctx, scheduler.Requester{Environment: environment, Priority: scheduler.Plan, OnProgress: m.report})
}

// progress returns how far the background work for a candidate has come. Several downloads have no common total.
func (c *Candidate) progress() scheduler.Progress {
	if len(c.meters) == 1 {
		return *c.meters[0].latest.Load()
	}
	sum := scheduler.Progress{Step: scheduler.StepFetch}
	for _, m := range c.meters {
		sum.Done += m.latest.Load().Done
	}
	return sum
}

// workInProgress returns what the leader is doing for each environment that is not idle.
func (p *Decider) workInProgress(in *Inputs) map[string]fsm.Planning {
	work := map[string]fsm.Planning{}
	busy := map[string]bool{}
	for env := range in.State.Environments() {
		c := in.Candidates[env.Name]
		head := p.fetching[env.Branch]
		if c != nil && c.isBusy(in, env) {
			busy[env.Name] = true
		}
		switch {
		case busy[env.Name] && c.inProgress():
			progress := c.progress()
			work[env.Name] = fsm.Planning{Commit: c.Commit, Step: progress.Step, Done: progress.Done, Total: progress.Total}
		case busy[env.Name]:
			work[env.Name] = fsm.Planning{Commit: c.Commit, Step: fsm.StepTransfer}
		case head != "" && head != env.LatestCommit:
			work[env.Name] = fsm.Planning{Commit: head, Step: scheduler.StepFetch}
		}
	}
	addGated(in.State, busy)
	for name := range busy {
		if c := in.Candidates[name]; work[name].Commit == "" && c != nil && c.Commit != in.State.Environment(name).LatestCommit {
			work[name] = fsm.Planning{Commit: c.Commit, Step: scheduler.StepGate}
		}
	}
	return work
}

// recordPlanning proposes the progress that the state lacks, so that every node can show it.
func (p *Decider) recordPlanning(in *Inputs, uptime time.Duration, actions *Actions) {
	const key = "planning"
	work := p.workInProgress(in)
	var reports []*pb.PlanningValue
	for env := range in.State.Environments() {
		if env.Retired {
			continue
		}
		now := work[env.Name]
		if now.Commit != "" {
			actions.Wake = min(actions.Wake, planningDelay)
		}
		if p.planningIsDue(env, now, uptime) {
			reports = append(reports, &pb.PlanningValue{Environment: env.Name, Commit: now.Commit, Step: now.Step, Done: now.Done, Total: now.Total})
		}
	}
	if len(reports) > 0 && !p.inflight[key] {
		p.planningRecorded = uptime
		command := &pb.RecordPlanning{Environments: reports[:min(len(reports), maxPlanningReports)]}
		p.begin(actions, uptime, Action{Key: key, Proposal: &pb.Payload{Command: &pb.Payload_RecordPlanning{RecordPlanning: command}}})
	}
}

func (p *Decider) planningIsDue(env *fsm.Environment, now fsm.Planning, uptime time.Duration) bool {
	recorded := env.Planning
	if now.Commit == "" {
		delete(p.busySince, env.Name)
		return recorded != nil
	}
	if _, known := p.busySince[env.Name]; !known {
		p.busySince[env.Name] = uptime
	}
	switch {
	case recorded == nil && now.Step == fsm.StepTransfer:
		return uptime-p.busySince[env.Name] >= transferDelay
	case recorded == nil:
		return uptime-p.busySince[env.Name] >= planningDelay
	case recorded.Commit != now.Commit || recorded.Step != now.Step:
		return uptime-p.planningRecorded >= planningDelay
	default:
		return recorded.Done != now.Done && uptime-p.planningRecorded >= planningInterval
	}
}
