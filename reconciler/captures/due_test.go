package captures

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/model"
)

func minute(n int) time.Time { return time.UnixMilli(0).Add(time.Duration(n) * time.Minute) }

// dueCase has the arguments of nextRead.
type dueCase struct {
	tableState

	on    *target
	table *tracked
	// now is the time of the machine's clock. That of the cluster is minute 20.
	now time.Time
}

// newDueCase returns a table that is read hourly. Its capture dates from minute 10, and this leader last read it at minute 70.
func newDueCase() *dueCase {
	on := &target{Table: &capture.Table{
		Name: "db:roads", Source: &model.DataSource{ConnectionString: "Host=db"}, Settings: model.Capture{Every: time.Hour},
	}}
	return &dueCase{
		on: on, table: &tracked{last: on, started: minute(70), served: "c1"}, now: minute(20),
		record:    &fsm.CapturedTable{ReadAt: minute(10).UnixMilli()},
		published: &fsm.Capture{ID: "c1", PublishedAt: minute(10).UnixMilli(), Scope: on.Scope(capture.Read{})},
	}
}

func TestNextRead(t *testing.T) {
	type edits = []func(*dueCase)
	var (
		newLeader     = func(c *dueCase) { c.table = &tracked{} }
		noInterval    = func(c *dueCase) { c.on.Settings.Every = 0 }
		requested     = func(c *dueCase) { c.record.Requested = 7 }
		answered      = func(c *dueCase) { c.record.Answered = 7 }
		triedRequest  = func(c *dueCase) { c.table.request = 7 }
		retrying      = func(c *dueCase) { c.table.retryAt = minute(72) }
		finding       = func(c *dueCase) { c.record.Failure = "no connection" }
		failedRequest = func(c *dueCase) { c.record.AnswerError = "no connection" }
		moved         = func(c *dueCase) { c.on.Source.ConnectionString = "Host=standby" }
		paused        = func(c *dueCase) { c.paused = true }
		deployment    = func(c *dueCase) { c.on.owner = "d1" }
		unpublished   = func(c *dueCase) { c.published = nil }
		pending       = func(c *dueCase) { c.waiting = &fsm.Capture{State: fsm.CapturePending} }
		held          = func(c *dueCase) { c.waiting = &fsm.Capture{State: fsm.CaptureAwaitingApproval} }
		ofDeployment  = func(c *dueCase) { c.waiting.DeploymentID = "d1" }
		ofRollback    = func(c *dueCase) { c.waiting.RollbackTo = "earlier" }
		approved      = func(c *dueCase) { c.published.Required = 1 }
		justPublished = func(c *dueCase) {
			c.published.ID = "c2"
			c.published.PublishedAt = minute(80).UnixMilli()
		}
		readInFuture = func(c *dueCase) { c.record.ReadAt = minute(90 * 24 * 60).UnixMilli() }
		clockAhead   = func(c *dueCase) { c.now = minute(1020) }
		clockBehind  = func(c *dueCase) { c.table.started = minute(-50) }
		rolledBack   = func(c *dueCase) { c.published.RollbackTo = "earlier" }
	)
	onSchedule := dueAt(minute(130), dueInterval)
	for name, test := range map[string]struct {
		edits edits
		want  due
	}{
		"an hour after the last read":          {nil, onSchedule},
		"a new leader knows the recorded read": {edits{newLeader}, dueAt(minute(70), dueInterval)},
		"no interval":                          {edits{noInterval, newLeader}, notDue(idleNoInterval)},

		"a recorded read in the future":                                 {edits{newLeader, readInFuture}, dueAt(minute(20), dueInterval)},
		"a new leader's clock is ahead":                                 {edits{newLeader, clockAhead}, dueAt(minute(1070), dueInterval)},
		"an approval, and read since by a leader whose clock is behind": {edits{approved, clockBehind}, dueAt(minute(10), dueInterval)},
		"an approval before this leader's term":                         {edits{newLeader, approved, justPublished}, dueNow(dueApproved)},

		"a request":                   {edits{noInterval, requested}, dueNow(dueRequested)},
		"a request ends a back-off":   {edits{retrying, requested}, dueNow(dueRequested)},
		"a request while one waits":   {edits{pending, requested}, dueNow(dueRequested)},
		"a request that met a lock":   {edits{requested, triedRequest, retrying, pending}, dueAt(minute(72), dueRetry)},
		"a request that was answered": {edits{requested, answered}, onSchedule},

		"a failed read":                     {edits{retrying, noInterval}, dueAt(minute(72), dueRetry)},
		"another leader's finding":          {edits{newLeader, finding}, dueNow(dueAfterError)},
		"another leader's failed request":   {edits{newLeader, failedRequest}, dueNow(dueAfterError)},
		"a finding that this leader knows":  {edits{finding}, onSchedule},
		"another host":                      {edits{newLeader, moved}, dueNow(dueMoved)},
		"another host, which was read once": {edits{moved}, onSchedule},

		"the nodes are importing":     {edits{pending}, notDue(idlePublishing)},
		"a pause holds a capture":     {edits{pending, paused}, onSchedule},
		"a capture awaits approval":   {edits{held}, onSchedule},
		"a rollback awaits approval":  {edits{held, ofRollback}, notDue(idleRollback)},
		"an approval was published":   {edits{approved, justPublished}, dueNow(dueApproved)},
		"an approval, and read since": {edits{approved}, onSchedule},
		"an automatic publication":    {edits{justPublished}, onSchedule},
		"an approved rollback":        {edits{approved, justPublished, rolledBack}, onSchedule},

		"a deployment needs a capture":     {edits{deployment, newLeader, pending}, dueNow(dueNoCapture)},
		"its read gave none":               {edits{deployment}, dueAt(minute(74), dueNoCapture)},
		"its capture awaits approval":      {edits{deployment, held, ofDeployment}, notDue(idleDeployment)},
		"a restore left no capture":        {edits{unpublished, newLeader}, dueNow(dueNoCapture)},
		"the first one after that is held": {edits{unpublished, held, newLeader}, dueAt(minute(70), dueInterval)},
	} {
		c := newDueCase()
		for _, edit := range test.edits {
			edit(c)
		}
		if got := nextRead(c.on, c.tableState, c.table, c.now, minute(20)); got != test.want {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}

func TestTableCountsOnceItHasSettled(t *testing.T) {
	found := func(hash string) rowSet { return rowSet{file: capture.File{SHA256: hash}} }
	// Each case has the hashes of reads that are one minute apart. Only the last read counts.
	for name, reads := range map[string][]string{
		"it stays as it is":       {"half", "half"},
		"a load fills it":         {"empty", "half", "full", "full"},
		"a load empties it first": {"half", "empty", "half", "half"},
	} {
		var wait *settling
		for i, hash := range reads {
			wait = wait.rest(found(hash), minute(i))
			if last := i == len(reads)-1; (wait == nil) != last {
				t.Errorf("%s: after read %d the wait is %+v", name, i+1, wait)
			}
		}
	}
	growing := &settling{since: minute(0), file: "half"}
	if growing.rest(found("full"), minute(59)) == nil || growing.rest(found("full"), minute(60)) != nil {
		t.Error("the wait for a table that never rests does not end after an hour")
	}
}
