package fsm

import (
	"maps"
	"reflect"
	"regexp"
	"slices"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// notTimes matches the int64 fields of the state that are sizes or durations.
var notTimes = regexp.MustCompile(`(Size|Bytes|Timeout|Every|Healthy|HealthyFor|Received|Done|Total|EstimatedMs|PollInterval)$`)

// timerFields are the times in the state that a correction sets back, at least in some records.
func timerFields() []string {
	return []string{
		"Activation.setBackTo", "Capture.Created", "Capture.HeldSince", "Capture.MutedUntil", "CapturedTable.FailedSince",
		"CapturedTable.LockedSince", "CapturedTable.RejectedAt", "Delivery.LastDelivered", "Delivery.ProblemSince",
		"Deployment.AwaitingSince", "Deployment.Created", "Deployment.UpstreamStatus.Served", "Deployment.Started",
		"Deployment.TrialEnded", "Environment.DegradedSince", "Environment.Faults.Over", "Environment.Faults.Since",
		"Environment.HealthySince", "Environment.LastPoll", "Environment.LayerOutages.Ended",
		"Environment.LayerOutages.Since", "Environment.NextPoll", "Environment.Operation.Begun",
		"Environment.Operation.Deadline", "Environment.Operation.Progress.Since",
		"Environment.Operation.Progress.Updated", "Environment.Pause.Since", "Environment.Pause.all.Pauses.Since",
		"Environment.Planning.Since", "Environment.TurnedAt", "Environment.endedPauses.Pauses.At", "Event.At",
		"Hold.Since", "LayerRows.DataChangedAt", "Manifest.Refused", "Meta.Freeze.Since", "Meta.Freeze.all.Pauses.Since",
		"Meta.Now", "Meta.RequestHorizon", "Meta.TermBegan", "Meta.endedFreezes.Pauses.At", "Node.Since", "Request.At",
		"Request.IssuedAt", "Reservation.At", "Reservation.Progress.Since", "Reservation.Progress.Updated",
		"Trial.Periods.Since", "Trial.Periods.Until", "RefusedVersion.Since", "sessionRecord.At",
	}
}

// keptFields are the other times.
func keptFields() []string {
	return []string{
		// The history.
		"Activation.At", "AuditRecord.At", "Capture.Approvals.At", "Capture.ChangedAt", "Capture.PublishedAt",
		"Capture.Taken", "CapturedTable.ReadAt", "DataFile.RemovedAtMs", "DataFile.StoredAtMs", "Delivery.Again.At",
		"Delivery.SetAside.Event.At", "Deployment.Approvals.At", "Deployment.CommittedAt", "Deployment.CompletedAt",
		"Deployment.History.At", "Deployment.Updated", "Environment.Active.At", "Environment.LastOutcome.At",
		"Environment.Operation.Approvals.At", "Token.Created", "layerTimes.Layers.Updated", "rollbackRecord.Outcome.At",
		"Deployment.suspended.At", "Environment.LayerHolds.Since", "Deployment.Decisions.At", "TestResult.At",
		// Limits that users chose, or were told of.
		"Delivery.Again.EarlierBegins", "Delivery.Again.Until", "Delivery.SetAside.Event.EarlierBegins",
		"Delivery.SetAside.Event.Until", "Environment.Pause.Until", "Environment.Pause.all.Pauses.Until",
		"Erasure.Through", "Event.EarlierBegins", "Event.Until", "Meta.Freeze.Until", "Meta.Freeze.all.Pauses.Until",
		"Token.Expires",
		// These are computed again from the timers.
		"Deployment.Evidence.FaultEnded", "Deployment.Evidence.FaultSince", "Deployment.Evidence.Since", "outage.Since",
	}
}

// stateFromTheFuture returns a state whose numbers are all far ahead, with a record for each case of a correction.
func stateFromTheFuture() *State {
	from := &farAhead{}
	c := newChange(populatedFrom(from, 1), Entry{}, nil)
	for _, state := range []DeploymentState{AwaitingApproval, Applying, Completed} {
		d := filled[Deployment](from)
		d.State = state
		c.deployments.put(d)
	}
	env := *c.environments.first()
	env.Operation.TargetID = c.deployments.first().ID // so that it gets a new deadline
	c.environments.put(&env)
	waiting := filled[Capture](from)
	waiting.State = CaptureAwaitingApproval
	c.captures.put(waiting)
	return c.commit()
}

func int64sIn(s *State) map[string][]int64 {
	values := map[string][]int64{}
	eachField(s, reflect.Int64, func(path string, v reflect.Value) { values[path] = append(values[path], v.Int()) })
	return values
}

// I38: a new time in the state needs a decision. A timer that a correction forgets does not expire until the wrong date.
func TestCorrectionSetsBackTimersAndNothingElse(t *testing.T) {
	before := stateFromTheFuture()
	was := int64sIn(before)
	c := newChange(before, Entry{}, nil)
	if _, err := c.correctTime(&pb.CorrectTime{TimeMs: 1000}); err != nil {
		t.Fatal(err)
	}
	is := int64sIn(c.commit())
	if !reflect.DeepEqual(int64sIn(before), was) {
		t.Error("the correction has changed the state before it")
	}
	for _, field := range slices.Sorted(maps.Keys(was)) {
		changed := slices.ContainsFunc(was[field], func(value int64) bool { return !slices.Contains(is[field], value) })
		isTimer := slices.Contains(timerFields(), field)
		switch {
		case !isTimer && !slices.Contains(keptFields(), field) && !notTimes.MatchString(field):
			t.Errorf("add %s to timerFields or keptFields", field)
		case changed != isTimer:
			t.Errorf("%s was %v, and is %v", field, was[field], is[field])
		}
	}
}
