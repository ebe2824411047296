package fsm

import "slices"

// DeploymentState is the state of a deployment.
type DeploymentState uint8

// The states of a deployment; see transitions for the ways between them.
const (
	StateNone DeploymentState = iota
	Pending
	AwaitingApproval
	Applying
	Completed
	Failed
	RolledBack
	Superseded
)

var stateNames = [...]string{
	"", "Pending", "AwaitingApproval", "Applying", "Completed", "Failed", "RolledBack", "Superseded",
}

// String returns the spelling of the state files.
func (s DeploymentState) String() string { return stateNames[s] }

// Terminal reports whether nothing more happens unless a caller requests it.
func (s DeploymentState) Terminal() bool { return s >= Completed }

// Waiting reports whether the deployment has not begun applying.
func (s DeploymentState) Waiting() bool { return s == Pending || s == AwaitingApproval }

// Phase refines Applying.
type Phase uint8

// The phases of an operation.
const (
	PhaseNone Phase = iota
	Staging
	Activating
	Verifying
	RollingBack
)

var phaseNames = [...]string{"", "Staging", "Activating", "Verifying", "RollingBack"}

// String returns the spelling of the state files.
func (p Phase) String() string { return phaseNames[p] }

// Health says whether what an environment serves works.
type Health uint8

// The healths of an environment.
const (
	HealthUnknown Health = iota
	Healthy
	Progressing
	Degraded
	Unhealthy
)

var healthNames = [...]string{"Unknown", "Healthy", "Progressing", "Degraded", "Unhealthy"}

// String returns the spelling of the state files.
func (h Health) String() string { return healthNames[h] }

// SyncStatus compares what is deployed with the branch's head.
type SyncStatus uint8

// The sync statuses of an environment.
const (
	SyncUnknown SyncStatus = iota
	Synced
	OutOfSync
	Syncing
)

var syncNames = [...]string{"Unknown", "Synced", "OutOfSync", "Syncing"}

// String returns the spelling of the state files.
func (s SyncStatus) String() string { return syncNames[s] }

// Risk orders changes by what they can break.
type Risk uint8

// The risks of a change.
const (
	RiskNone Risk = iota
	Low
	Medium
	High
	Critical
)

var riskNames = [...]string{"", "Low", "Medium", "High", "Critical"}

// String returns the spelling of plans and policies.
func (r Risk) String() string { return riskNames[r] }

// Kind is why an environment serves a version.
type Kind uint8

// The kinds of activations.
const (
	KindNone Kind = iota
	Deploy
	Rollback
	Restore
)

var kindNames = [...]string{"", "deploy", "rollback", "restore"}

// String returns the spelling of the list of activations.
func (k Kind) String() string { return kindNames[k] }

// transitions lists, for each state, the states that can follow it.
//
// A deployment that completed once becomes Completed again when a rollback activates its version. It becomes Pending
// again when the branch comes back to its commit, because there is one record for each commit and digest (I12). Such a
// second attempt can be Superseded when the deployment is rolled back.
var transitions = map[DeploymentState][]DeploymentState{
	StateNone:        {Pending, Failed},
	Pending:          {AwaitingApproval, Applying, Superseded, Failed},
	AwaitingApproval: {Pending, Superseded, Failed},
	Applying:         {Completed, Failed, RolledBack, Pending},
	Completed:        {RolledBack, Pending},
	Failed:           {Pending, RolledBack, Completed},
	RolledBack:       {Pending, Completed},
	Superseded:       {Completed, Pending, RolledBack},
}

func mayLeave(from, to DeploymentState) bool {
	return slices.Contains(transitions[from], to)
}
