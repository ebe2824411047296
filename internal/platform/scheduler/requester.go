package scheduler

import "context"

// Priority orders the jobs that wait. Higher ones start first.
type Priority int

// The priorities, by what waits for a job.
const (
	// Background is for previews, column indexes and everything else.
	Background Priority = iota
	// Plan is for the plan of a new commit.
	Plan
	// Staging is for a version that is being deployed.
	Staging
	// Active is for a version that the node should be serving already.
	Active
	// Rollback preempts all other jobs.
	Rollback
)

// The steps of a Progress.
const (
	StepQueued  = "queued"
	StepFetch   = "fetch"
	StepImport  = "import"
	StepCompare = "compare"
	// StepGate is reported by an environment that waits for the jobs of its gate's source.
	StepGate = "gate"
)

// Progress says what a job is doing. Done and Total are bytes, and 0 if they are unknown.
type Progress struct {
	Step        string
	Done, Total int64
}

// Requester describes on whose behalf jobs run. It travels in a context, because the calls in between know nothing of scheduling.
type Requester struct {
	// Environment is empty for work that belongs to none.
	Environment string
	Priority    Priority
	// OnProgress is called at least once a second while a job is queued or advances, possibly concurrently. It may be nil.
	OnProgress func(Progress)
}

type requesterKey struct{}

// WithRequester returns a context whose jobs run on behalf of r.
func WithRequester(ctx context.Context, r Requester) context.Context {
	return context.WithValue(ctx, requesterKey{}, r)
}

// RequesterOf returns the requester of a context. Without one, jobs have the priority Background.
func RequesterOf(ctx context.Context) Requester {
	r, _ := ctx.Value(requesterKey{}).(Requester)
	return r
}

// Report calls OnProgress if it is set.
func (r Requester) Report(p Progress) {
	if r.OnProgress != nil {
		r.OnProgress(p)
	}
}
