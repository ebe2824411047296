// Package format names the formats of the replicated state after the features that they enable. Code that depends on
// a format compares with the name of its feature:
//
//	if !state.FormatEnabled(format.NewReadings) {
//
// A release adds at most one format, which all its features share. The numbers of a release never
// change. A feature has a name here only while some code asks for it.
package format

// A format decides what log entries and states mean. A cluster enables the next one with a log entry, once every node
// supports it. Until then any node can be downgraded, so nothing that needs the format may reach the log, the state,
// or a file that the earlier release reads.
const (
	// Initial is the format of 0.1.0, in which every log begins.
	Initial = 1
	// Newest is the newest format that this build supports.
	Newest = 14
	// Floor is the oldest format in which a cluster runs. A leader that finds an earlier one enables Floor before it
	// proposes anything else. Only the state machine, which replays stored logs, asks for the formats up to Floor.
	Floor = 13
)

// Format 2, since 0.2.0.
const (
	Notifications      = 2 // events, their delivery, and the health reports that they announce
	OpenDataSource     = 2 // approvers can open a new data source for a preview
	ParticipantResults = 2 // a deployment keeps the responses of the nodes
)

// Format 3, since 0.3.0.
const (
	DataFiles           = 3 // data files in the repository
	Gates               = 3 // a deployment waits for another environment, and several can wait at once
	ClockCorrection     = 3 // the replicated clock follows the nodes' clocks backwards too
	Sessions            = 3 // console sessions are replicated
	RewriteReview       = 3 // a rewritten branch awaits approval
	InitialSettings     = 3 // the first leader's file sets up a new cluster
	FirstPolicy         = 3 // an environment's first deployment obeys its own policy
	ServedProblems      = 3 // the problems of a verification become the node's health
	RollbackTargetCheck = 3 // a rollback refuses a deployment that is not active yet
)

// Format 4, since 0.4.0.
const (
	DataOutsideLog        = 4 // nodes replicate data files directly, and the state records their holders
	Replanning            = 4 // the plans of waiting deployments follow the active version
	LayerGates            = 4 // gates compare layers, and policies list feeds
	PrivateLayers         = 4 // restrictions, and tokens for readers
	Tags                  = 4 // an environment can follow tags
	GitDirectory          = 4 // GitOps.Directory, and the other settings that 0.3.0 lacks
	OutageEvents          = 4 // events about nodes and the Git server
	StartPaused           = 4 // a restore ends the pause of GitOps.StartPaused
	DefaultEnvironment    = 4 // new settings do not move /ogc to another environment
	StagingProgress       = 4 // nodes report their progress, and may abstain
	RewriteReviewByCommit = 4 // the review of a rewritten branch also covers other digests of its commit
	RepeatedRollbacks     = 4 // a second rollback skips what the first one undid
	ClockAdvice           = 4 // the refusal of a request from the future mentions corrected clocks
)

// Format 5, since 0.5.0.
const (
	RowRestrictions      = 5 // restrictions on rows and columns
	DroppedCommits       = 5 // a dropped or corrected commit does not start (I21)
	NarrowingExemption   = 5 // a change that only hides data keeps approvals
	IndependentPipelines = 5 // polls are recorded for each environment (I22)
	SkipSlowVoters       = 5 // staging continues without a voter that is still importing
	LayerTimes           = 5 // the state records when each layer last changed
	SuccessorTrials      = 5 // a gate remembers the version whose successor it counts
)

// Format 6, since 0.6.0.
const (
	RetainedPolicy         = 6 // a manual rollback does not weaken the policy (I24)
	ConditionalRollback    = 6 // a rollback can name the deployment that it undoes
	RollbackHistory        = 6 // the outcomes of earlier rollbacks are retained
	RollbackRestrictions   = 6 // a rollback can replace restrictions, and records what it exposes again
	LayerFaults            = 6 // health and outages for each layer (I25)
	DatabaseRows           = 6 // checks, signs and findings for database layers
	RecordedRemovals       = 6 // the log records that an operator removed a node (I26)
	ApprovalsOutlastTrials = 6 // the approval timeout does not run during a gate's trial
	TermCounts             = 6 // the state counts short terms
)

// Format 7, since 0.7.0.
const (
	FixedKeys            = 7 // the state records the primary key of a database layer without idColumn
	RowSecurityBaselines = 7 // the baseline of a database layer says whether it had row-level security
	Captures             = 7 // captured tables (I27, I28)
	StricterPolicy       = 7 // a manual rollback yields the stricter value of each field of the policy (I24)
	PollAfterRestore     = 7 // after a restore, no deployment starts until a poll has succeeded (I21)
	SettingsByKey        = 7 // files change single keys of the shared settings, and a restore keeps those of a cluster in use
	EnvironmentRemoval   = 7 // a retired environment can be removed
	DataTimes            = 7 // the state records when the files of a layer with a freshness check changed
	UnrecordedPolls      = 7 // a gate counts the version of a commit whose poll was never recorded
)

// Format 8, since 0.8.0.
const (
	ChangeLimits      = 8 // the state records the change limits in effect, and what each capture changes (I29)
	FreshCaptures     = 8 // a commit that shows more gets a new capture, and a rollback has its tables read again (I30)
	RestoredIndexes   = 8 // a restore moves the log indexes and terms of the backup into the present log
	Erasures          = 8 // an erasure covers a table's captures up to a time, in all environments (I30)
	StorageGeometries = 8 // captures have version 2 of their layout, with the coordinates that the table stores
	UnappliedSettings = 8 // the first report of a file names the keys that it does not put into effect
	RestoredHealth    = 8 // a version that failed its verification is still Unhealthy after a restore
	RetainedTarget    = 8 // versions that were rolled back do not displace the target of the next rollback (I7)
)

// Format 9, since 0.9.0.
const (
	TableIdentities   = 9 // the state remembers a rejected or rolled-back capture even if its table or layers are removed
	ContentDigests    = 9 // captures with the same rows are recognised by a digest of those rows
	DefinitionEffects = 9 // a capture records which row-level security policies apply, and can skip a locked view's SQL
	CommitGraphs      = 9 // the state records the recent commits of each environment's branch
	AppendOnlyAudit   = 9 // a restore keeps the current audit log; only a new cluster takes the backup's log (I16)
)

// Format 10, since 0.10.0.
const (
	RetainedTargetRecord = 10 // the history limit spares the record of the next rollback's target (I7)
)

// Format 11, since 0.11.0.
const (
	PublishedScopes        = 11 // a capture vouches only for what its layers showed when it was published (I29)
	RollbackWithoutCapture = 11 // a rollback is activated even if no capture serves one of its tables
	VisibleRetention       = 11 // captures that change nothing for readers do not displace the targets of rollbacks
	SkipSickVoters         = 11 // the leader decides which voters an operation skips, and a minority cannot stop a rollback (I34)
	ServedTargets          = 11 // the target of a rollback depends only on what was served (I35)
	HeadReturns            = 11 // a head with earlier files supersedes the deployments that wait in between (I21)
	RollbackExpiry         = 11 // a rollback that awaits approval expires
	PersonalPauses         = 11 // one person's pause does not shorten another's
	AutomaticPolls         = 11 // a node can request a poll without an audit record
	BackupRepository       = 11 // a new cluster records that its backup followed another repository
)

// Format 12, since 0.12.0.
const (
	WithdrawalIndex   = 12 // the state records the newest rollback, erasure, removal of data or restore (I23)
	RetainedCounters  = 12 // a restore does not set back the counters of a cluster that has served
	RolledBackLayers  = 12 // the state records the digests of layers that rollbacks withdrew
	VisibleTargets    = 12 // a rollback passes over versions that readers cannot tell from the served one (I35)
	RollingForward    = 12 // a rollback that takes back a rollback condemns nothing (I35)
	RollbackApprovals = 12 // an approval that names a deployment's commit, digest or plan is not for its rollback (I5)
	OwnResumes        = 12 // a caller who has paused ends only their own pause, and each pause expires separately
	RestoredDecisions = 12 // a restore keeps the cluster's pauses, and holds a version that was rolled back
	RemovedVersions   = 12 // a deployment records that an operator removed one of its data files
	KeptHistory       = 12 // a correction of the time sets back running timers, and keeps the dates of the history
)

// Format 13, since 0.13.0.
const (
	NewReadings     = 13 // a deployment needs approval if a newer dialect changes what readers get
	PinnedUnicode   = 13 // results do not depend on the Unicode tables of the Go release (I11)
	SafeDefaults    = 13 // previews are private, unknown names get production's policy, and /ogc serves production (I40)
	HiddenLayers    = 13 // an automatic rollback and a restore into a new cluster keep hidden data private (I40)
	FixedColumns    = 13 // the state records the columns of a live layer without properties (I40)
	LayerHolds      = 13 // a refusal holds layers (I39), and a waiting deployment is compared with the head (I21)
	Returns         = 13 // a return to a version that was rolled back takes back those rollbacks (I35)
	PersonalResumes = 13 // a resume ends only the caller's own pause, and one that nobody owns
	Unapprovals     = 13 // an approver can take back an approval (I5)
	LostDecisions   = 13 // a node can report an activation that the cluster lacks, which pauses the environment (I3)
	ErasureEvidence = 13 // the state records what an erasure saw, so that its repetition can be verified (I30)
)

// Format 14, since 0.14.0.
const (
	Reviews             = 14 // the leader concludes from recorded facts why a deployment needs approval (I5, I21, I39)
	BackupRole          = 14 // a token can have the role backup
	GateTests           = 14 // the state records the results of tests, for which gates wait
	GoingBack           = 14 // every rollback and restore withholds what readers could not see before it, and a restore pauses (I40)
	PrivateEnvironments = 14 // only production is public by default (I40)
	SecuredTables       = 14 // the state records which tables had row-level security (I40)
	ClusterHorizon      = 14 // no caller's clock makes the cluster refuse the requests of others (I14, I38)
)
