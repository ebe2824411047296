package captures

import (
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// dueReason says why a table is read, or why it is not.
type dueReason string

// Reasons for a read.
const (
	dueRequested  dueReason = "requested"
	dueRetry      dueReason = "the last read had no result"
	dueNoCapture  dueReason = "no capture serves the version"
	dueApproved   dueReason = "the table may have changed while people decided"
	dueRolledBack dueReason = "a rollback or a restore serves an older capture"
	dueAfterError dueReason = "an earlier read failed"
	dueMoved      dueReason = "the database has moved"
	dueInterval   dueReason = "the interval has passed"
)

// Reasons against a read.
const (
	idleDeployment dueReason = "the deployment has its capture"
	idlePublishing dueReason = "a capture is about to be published"
	idleRollback   dueReason = "a rollback waits"
	idleNoInterval dueReason = "the table is read only on request"
)

// due is the next read of a table.
type due struct {
	reason dueReason
	// scheduled is false if only a change of the state can cause a read.
	scheduled bool
	// at is the earliest time of the read. The zero time means now.
	at time.Time
}

func dueNow(reason dueReason) due              { return due{reason: reason, scheduled: true} }
func dueAt(at time.Time, reason dueReason) due { return due{reason: reason, scheduled: true, at: at} }
func notDue(reason dueReason) due              { return due{reason: reason} }

// tableState is what the replicated state says about a table.
type tableState struct {
	record *fsm.CapturedTable
	// published and waiting may be nil.
	published, waiting *fsm.Capture
	// paused means that no capture is published automatically now.
	paused bool
	// older means that a deployment's rollback or a restore brought back the capture that is served.
	older bool
}

func (t *target) replicated(state *fsm.State) tableState {
	record := t.record(state)
	return tableState{
		record:    record,
		published: state.Capture(record.Published()),
		waiting:   state.Capture(record.Waiting),
		paused:    capture.Paused(state, t.environment),
		older:     servesOlderCapture(state, record),
	}
}

// nextRead returns when and why a table is read next. It is pure. The first rule that applies decides.
// now is a reading of the machine's clock, as are the times of table and of the result.
func nextRead(on *target, s tableState, table *tracked, now, clusterTime time.Time) due {
	// alreadyRead is false for a new leader, and for a version that reads the table in another way.
	alreadyRead := table.last != nil && table.last.sameRead(on)
	forDeployment := on.owner != ""
	waitsForTarget := s.waiting != nil && s.waiting.DeploymentID == on.owner
	lacksCapture := forDeployment || (s.published == nil && s.waiting == nil)

	switch {
	case s.record.Requested > max(s.record.Answered, table.request):
		return dueNow(dueRequested)
	case s.record.Requested > s.record.Answered: // this leader has tried, and met a lock for example
		return dueAt(table.retryAt, dueRetry)
	case waitsForTarget && forDeployment:
		return notDue(idleDeployment)
	case waitsForTarget && s.waiting.State == fsm.CapturePending && !s.paused: // a newer one would make the nodes start over
		return notDue(idlePublishing)
	case s.waiting != nil && s.waiting.RollbackTo != "":
		return notDue(idleRollback)
	case !table.retryAt.IsZero():
		return dueAt(table.retryAt, dueRetry)
	case lacksCapture && alreadyRead: // its rows were rejected, for example
		return dueAt(table.started.Add(maxRetry), dueNoCapture)
	case lacksCapture:
		return dueNow(dueNoCapture)
	case approvedSinceLastRead(s, table):
		return dueNow(dueApproved)
	case s.older && (!alreadyRead || table.served != s.record.Published()):
		return dueNow(dueRolledBack)
	case !alreadyRead && (s.record.Failure != "" || s.record.AnswerError != ""):
		return dueNow(dueAfterError)
	case !alreadyRead && s.published != nil && on.Moved(s.published):
		return dueNow(dueMoved)
	case on.Settings.Every <= 0:
		return notDue(idleNoInterval)
	case table.last != nil: // a read that finds no change is not replicated
		return dueAt(table.started.Add(on.Settings.Every), dueInterval)
	}
	return dueAt(now.Add(clock.UntilDue(time.UnixMilli(s.record.ReadAt), on.Settings.Every, clusterTime)), dueInterval)
}

// approvedSinceLastRead reports whether the published capture needed approval for its rows, and was published after the
// last read began.
func approvedSinceLastRead(s tableState, table *tracked) bool {
	c := s.published
	if c == nil || c.Required == 0 || c.RollbackTo != "" {
		return false
	}
	if table.last != nil {
		return table.served != c.ID
	}
	return c.PublishedAt > s.record.ReadAt
}
