package fsm

// Environment is one environment, with its active version and the head of its branch.
type Environment struct {
	Name   string
	Branch string
	// Sequence counts the decisions about this environment (I10).
	Sequence uint64
	// LastActivation is the highest activation index assigned (I4).
	LastActivation uint64
	// Active is the version that every node has to serve. It is nil before the first activation.
	Active *Active
	// LatestCommit is the head that the last successful poll saw, and LatestDigest its version, as far as it is known.
	LatestCommit string
	LatestDigest string
	// SyncedCommit is the newest commit with exactly the active version.
	SyncedCommit string
	// LastPoll is the cluster's last successful poll, NextPoll when the next is due.
	LastPoll int64
	NextPoll int64
	// PollRequested and PollDone are poll generations. A request to poll now
	// raises the first one, and a poll that began after the request raises the
	// second one.
	PollRequested uint64
	PollDone      uint64
	PollErrorCode string
	PollError     string
	Pause         *Pause
	// Operation is the one that is under way, or nil.
	Operation *Operation
	// LastOutcome is the outcome of the last operation.
	LastOutcome *Outcome
	// Waiting are the deployments that have not begun, the oldest first.
	Waiting []string
	// CurrentID is the deployment that moved last, LastCompletedID the last that completed.
	CurrentID       string
	LastCompletedID string
	// AfterRollback is set until something new is activated. From format 13 on, LayerHolds replace it.
	AfterRollback bool
	Health        Health
	HealthMessage string
	Counters      Counters
	// Changed is the raft index of the last change.
	Changed uint64
	// Retired means that the settings no longer name the environment. It is retained for its history.
	Retired bool
	// Kept are the digests of the versions that this environment retains.
	Kept []string
	// Faults are the present and recent reasons why the repository could not be read, the oldest first.
	Faults []Fault
	// AlertFiring is set if the newest event about the health says that it is not good. TurnedAt is the time since which the
	// health has differed from that event, or 0. Format 1 has no such records.
	AlertFiring bool
	TurnedAt    int64
	// HealthySince is the time since which the environment has been healthy, apart from short problems; 0 if it never was
	// since something broke. DegradedSince is the time since which it is not healthy, or 0. Earlier formats have neither.
	HealthySince, DegradedSince int64
	// LatestTag names LatestCommit, if the environment follows tags.
	LatestTag string
	// TaggedCommit is the commit that LatestTag has always named; empty once the tag has moved.
	TaggedCommit string
	// TrialIndex is the newest activation that the environment's trials include; 0 if no gate ever named it.
	TrialIndex uint64
	// Head is the newest head that a poll has seen. It is ahead of LatestCommit while that commit is fetched and planned.
	// Earlier formats have none.
	Head string
	// Planning is the leader's work on a commit that has no deployment yet, or nil. Earlier formats have none.
	Planning *Planning
	// LayerOutages are the present and past faults of single layers. From format 6 on, DegradedSince leaves those out, and
	// DegradationAnnounced means that an event has reported the other problem.
	LayerOutages         []LayerOutage
	DegradationAnnounced bool
	// Skipped are the voters that were left behind by the last activation. Formats before 6 have none.
	Skipped []string
	// AwaitedPoll is the generation of the poll that has to succeed after a restore before a deployment begins, or 0 (I21).
	AwaitedPoll uint64
	// Removed means that an admin has told the nodes to stop serving the environment. The next activation clears it.
	Removed bool
	// endedPauses may be nil. Only format 12 uses them.
	endedPauses *endedPauses
	// rolledBack are those of rollbacks in format 12, the oldest first.
	rolledBack []rolledBackLayers

	// The remaining fields exist from format 13 on.

	// HiddenLayers say what is withheld, because readers could not see it before a rollback or a restore (I40). An entry is the
	// lower-case id of a layer that stays private or, from format 14 on, that id, ColumnSeparator, and a column that is left out.
	// They are sorted, or just AllLayers.
	HiddenLayers []string
	// AwaitsHead means that a backup was restored into a new cluster, which has not yet seen what the head hides.
	// PrivateUntilResume makes every layer private meanwhile, unless somebody resumes the environment.
	AwaitsHead, PrivateUntilResume bool
	// ComparedHead is the HeadKey of the last comparison. It is empty if something has changed that the head is compared with.
	ComparedHead string
	// Upgraded means that the environment has had no deployment since an upgrade enabled format.SafeDefaults.
	Upgraded bool
	// LayerHolds are sorted by name (I39). HoldsRevision counts their changes. Only format 13 changes either.
	LayerHolds    []LayerHold
	HoldsRevision uint64

	// The remaining fields exist from format 14 on.

	// ReadCommit and ReadDigest are the result of NewestRead.
	ReadCommit, ReadDigest string
	// AdoptsRefusals means that the refusals from before format 14 are not yet stored as RefusedVersions.
	AdoptsRefusals bool
	// EarlierAccess means that the environment has had no deployment in format 14, and so keeps the default access of
	// earlier releases (I40).
	EarlierAccess bool
}

var environmentCodec = codec[Environment]{
	textField(1, func(e *Environment) *string { return &e.Name }),
	textField(2, func(e *Environment) *string { return &e.Branch }),
	numberField(3, func(e *Environment) *uint64 { return &e.Sequence }),
	numberField(4, func(e *Environment) *uint64 { return &e.LastActivation }),
	optionalField(5, activeCodec, func(e *Environment) **Active { return &e.Active }),
	textField(6, func(e *Environment) *string { return &e.LatestCommit }),
	textField(7, func(e *Environment) *string { return &e.LatestDigest }),
	textField(8, func(e *Environment) *string { return &e.SyncedCommit }),
	numberField(9, func(e *Environment) *int64 { return &e.LastPoll }),
	numberField(10, func(e *Environment) *int64 { return &e.NextPoll }),
	numberField(11, func(e *Environment) *uint64 { return &e.PollRequested }),
	numberField(12, func(e *Environment) *uint64 { return &e.PollDone }),
	textField(13, func(e *Environment) *string { return &e.PollErrorCode }),
	textField(14, func(e *Environment) *string { return &e.PollError }),
	optionalField(15, pauseCodec, func(e *Environment) **Pause { return &e.Pause }),
	optionalField(16, operationCodec, func(e *Environment) **Operation { return &e.Operation }),
	optionalField(17, outcomeCodec, func(e *Environment) **Outcome { return &e.LastOutcome }),
	textsField(18, func(e *Environment) *[]string { return &e.Waiting }),
	textField(19, func(e *Environment) *string { return &e.CurrentID }),
	textField(20, func(e *Environment) *string { return &e.LastCompletedID }),
	flagField(21, func(e *Environment) *bool { return &e.AfterRollback }),
	enumField(22, len(healthNames), func(e *Environment) *Health { return &e.Health }),
	textField(23, func(e *Environment) *string { return &e.HealthMessage }),
	inlineField(24, countersCodec, func(e *Environment) *Counters { return &e.Counters }),
	numberField(25, func(e *Environment) *uint64 { return &e.Changed }),
	flagField(26, func(e *Environment) *bool { return &e.Retired }),
	textsField(27, func(e *Environment) *[]string { return &e.Kept }),
	listField(28, faultCodec, func(e *Environment) *[]Fault { return &e.Faults }),
	flagField(29, func(e *Environment) *bool { return &e.AlertFiring }),
	numberField(30, func(e *Environment) *int64 { return &e.TurnedAt }),
	numberField(31, func(e *Environment) *int64 { return &e.HealthySince }),
	numberField(32, func(e *Environment) *int64 { return &e.DegradedSince }),
	textField(33, func(e *Environment) *string { return &e.LatestTag }),
	textField(34, func(e *Environment) *string { return &e.TaggedCommit }),
	numberField(35, func(e *Environment) *uint64 { return &e.TrialIndex }),
	textField(36, func(e *Environment) *string { return &e.Head }),
	optionalField(37, planningCodec, func(e *Environment) **Planning { return &e.Planning }),
	listField(50, layerOutageCodec, func(e *Environment) *[]LayerOutage { return &e.LayerOutages }),
	flagField(51, func(e *Environment) *bool { return &e.DegradationAnnounced }),
	textsField(52, func(e *Environment) *[]string { return &e.Skipped }),
	numberField(53, func(e *Environment) *uint64 { return &e.AwaitedPoll }),
	flagField(54, func(e *Environment) *bool { return &e.Removed }),
	optionalField(55, endedPausesCodec, func(e *Environment) **endedPauses { return &e.endedPauses }),
	listField(56, rolledBackLayersCodec, func(e *Environment) *[]rolledBackLayers { return &e.rolledBack }),
	textsField(57, func(e *Environment) *[]string { return &e.HiddenLayers }),
	flagField(58, func(e *Environment) *bool { return &e.AwaitsHead }),
	flagField(59, func(e *Environment) *bool { return &e.PrivateUntilResume }),
	textField(60, func(e *Environment) *string { return &e.ComparedHead }),
	flagField(61, func(e *Environment) *bool { return &e.Upgraded }),
	listField(62, layerHoldCodec, func(e *Environment) *[]LayerHold { return &e.LayerHolds }),
	numberField(63, func(e *Environment) *uint64 { return &e.HoldsRevision }),
	textField(64, func(e *Environment) *string { return &e.ReadCommit }),
	textField(65, func(e *Environment) *string { return &e.ReadDigest }),
	flagField(66, func(e *Environment) *bool { return &e.AdoptsRefusals }),
	flagField(67, func(e *Environment) *bool { return &e.EarlierAccess }),
}

// rolledBackLayers has the digests of layers that the rollback of one deployment took from readers, and that were not served since.
type rolledBackLayers struct {
	DeploymentID string
	// Digests has layerDigestSize bytes for each digest. Only the leader interprets them.
	Digests []byte
}

var rolledBackLayersCodec = codec[rolledBackLayers]{
	textField(1, func(w *rolledBackLayers) *string { return &w.DeploymentID }),
	blobField(2, func(w *rolledBackLayers) *[]byte { return &w.Digests }),
}

var faultCodec = codec[Fault]{
	textField(1, func(f *Fault) *string { return &f.Code }),
	numberField(2, func(f *Fault) *int64 { return &f.Since }),
	numberField(3, func(f *Fault) *int64 { return &f.Over }),
}

// Counters are metrics that have the same value on every node.
type Counters struct {
	Total, Success, Failure     uint64
	ApprovalTimeouts, Rollbacks uint64
	// Durations of finished reconciliations, by status.
	Succeeded, Failed Histogram
}

var countersCodec = codec[Counters]{
	numberField(1, func(c *Counters) *uint64 { return &c.Total }),
	numberField(2, func(c *Counters) *uint64 { return &c.Success }),
	numberField(3, func(c *Counters) *uint64 { return &c.Failure }),
	numberField(4, func(c *Counters) *uint64 { return &c.ApprovalTimeouts }),
	numberField(5, func(c *Counters) *uint64 { return &c.Rollbacks }),
	inlineField(6, histogramCodec, func(c *Counters) *Histogram { return &c.Succeeded }),
	inlineField(7, histogramCodec, func(c *Counters) *Histogram { return &c.Failed }),
}

// DurationBounds are the upper bounds of the duration histogram, in milliseconds.
var DurationBounds = [...]int64{100, 250, 500, 1000, 2500, 5000, 10000, 30000, 60000, 120000, 300000}

// Histogram counts durations; the last bucket has no bound.
type Histogram struct {
	Buckets [len(DurationBounds) + 1]uint64
	SumMs   uint64
}

// Observe counts one duration in milliseconds.
func (h *Histogram) Observe(ms int64) {
	ms = max(ms, 0)
	h.SumMs += uint64(ms)
	for i, bound := range DurationBounds {
		if ms <= bound {
			h.Buckets[i]++
			return
		}
	}
	h.Buckets[len(DurationBounds)]++
}

var histogramCodec = codec[Histogram]{
	bucketsField(1, func(h *Histogram) []uint64 { return h.Buckets[:] }),
	numberField(2, func(h *Histogram) *uint64 { return &h.SumMs }),
}

// Active is the version that an environment serves.
type Active struct {
	Index        uint64
	Epoch        uint64
	Kind         Kind
	DeploymentID string
	Commit       string
	Digest       string
	At           int64
	// Policy is the policy in effect; nil stands for that of the settings. It is the one inside the version, unless
	// PolicyRetained is set.
	Policy *Policy
	// PolicyRetained means that a rollback did not restore the version's own policy (I24). PolicyCommit is then the commit
	// that Policy, or its stricter part, comes from.
	PolicyRetained bool
	PolicyCommit   string
	// PreviousPolicy is what an automatic rollback returns to. Only deployments have it, from format 6 on.
	PreviousPolicy *PreviousPolicy
	// Reexposed describes the hidden rows and columns that an automatic rollback made visible again. Only
	// leaders of earlier releases set it.
	Reexposed string
	// ChangeLimits are the change limits in effect (I29), as sorted lines that only the leader interprets.
	// PreviousChangeLimits is what an automatic rollback returns to.
	ChangeLimits, PreviousChangeLimits string
}

var activeCodec = codec[Active]{
	numberField(1, func(a *Active) *uint64 { return &a.Index }),
	numberField(2, func(a *Active) *uint64 { return &a.Epoch }),
	enumField(3, len(kindNames), func(a *Active) *Kind { return &a.Kind }),
	textField(4, func(a *Active) *string { return &a.DeploymentID }),
	textField(5, func(a *Active) *string { return &a.Commit }),
	textField(6, func(a *Active) *string { return &a.Digest }),
	numberField(7, func(a *Active) *int64 { return &a.At }),
	policyField(8, func(a *Active) **Policy { return &a.Policy }),
	flagField(9, func(a *Active) *bool { return &a.PolicyRetained }),
	textField(10, func(a *Active) *string { return &a.PolicyCommit }),
	optionalField(11, previousPolicyCodec, func(a *Active) **PreviousPolicy { return &a.PreviousPolicy }),
	textField(12, func(a *Active) *string { return &a.Reexposed }),
	textField(13, func(a *Active) *string { return &a.ChangeLimits }),
	textField(14, func(a *Active) *string { return &a.PreviousChangeLimits }),
}

// Pause blocks new deployments.
type Pause struct {
	Reason string
	Actor  string
	Since  int64
	Until  int64
	// all is nil unless several people have paused. The other fields are then those of the longest pause.
	all *pauseList
}

var pauseCodec = codec[Pause]{
	textField(1, func(p *Pause) *string { return &p.Reason }),
	textField(2, func(p *Pause) *string { return &p.Actor }),
	numberField(3, func(p *Pause) *int64 { return &p.Since }),
	numberField(4, func(p *Pause) *int64 { return &p.Until }),
	optionalField(5, pauseListCodec, func(p *Pause) **pauseList { return &p.all }),
}

// pauseList has one pause for each person, in the order in which they began.
type pauseList struct{ Pauses []ownPause }

var pauseListCodec = codec[pauseList]{
	listField(1, ownPauseCodec, func(l *pauseList) *[]ownPause { return &l.Pauses }),
}

// ownPause is the pause of one person.
type ownPause struct {
	Reason, Actor string
	Since, Until  int64
}

var ownPauseCodec = codec[ownPause]{
	textField(1, func(p *ownPause) *string { return &p.Reason }),
	textField(2, func(p *ownPause) *string { return &p.Actor }),
	numberField(3, func(p *ownPause) *int64 { return &p.Since }),
	numberField(4, func(p *ownPause) *int64 { return &p.Until }),
}

// endedPauses says whose pauses have ended lately, and when.
type endedPauses struct{ Pauses []endedPause }

var endedPausesCodec = codec[endedPauses]{
	listField(1, endedPauseCodec, func(l *endedPauses) *[]endedPause { return &l.Pauses }),
}

type endedPause struct {
	Actor string
	At    int64
}

var endedPauseCodec = codec[endedPause]{
	textField(1, func(p *endedPause) *string { return &p.Actor }),
	numberField(2, func(p *endedPause) *int64 { return &p.At }),
}
