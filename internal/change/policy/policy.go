package policy

import (
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/envname"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// File is the path of the policy file in a repository.
const File = ".gitops/deployment-policy.yaml"

// The values of ForcePush and AfterRollback.
const (
	Approve = "approve" // needs approval
	Auto    = "auto"    // AfterRollback: replacing the files that were rolled back needs no approval
	Allow   = "allow"   // ForcePush: a rewritten branch is no reason for approval
)

// Policy says what is necessary before a configuration is applied to an environment, and what happens if that fails.
// Make one with Default or Resolve; it is immutable then.
type Policy struct {
	RequiresApproval         bool          // every deployment needs approval
	MinimumApprovers         int           // distinct approvers, 1 to 100
	ForbidAuthorApproval     bool          // contributors and the initiator don't count
	ApprovalTimeout          time.Duration // how long approval is waited for; 1 s to 365 days
	Window                   Window        // when deployments may begin
	AutoRollback             bool          // failed verification activates the last good configuration again
	RollbackRequiresApproval bool
	AfterRollback            string // Approve or Auto: new data for a layer whose data were rolled back
	ForcePush                string // Approve or Allow: a rewritten branch
	// MinimumRiskLevelForApproval is the risk from which on a deployment needs approval, whatever RequiresApproval says.
	MinimumRiskLevelForApproval model.Risk
	HealthCheckTimeout          time.Duration // how long verification may take; 1 s to 24 hours
	StagingTimeout              time.Duration // how long staging may take; 1 s to 24 hours
	After                       Gate          // what another environment has to serve first
	RemovedFeaturesRisk         RemovedFeatures
	// Feeds are the layers whose data files may change again while a deployment waits, in the form of Gate.Feeds.
	Feeds string

	// statesDefaultLossRule means that a stored policy states RemovedFeaturesRisk with the values of the default.
	statesDefaultLossRule bool
}

// Default returns the policy of an environment that has none. It depends on the name, in its long or short form. Any
// other name may be that of a production, and is treated like it.
//
//	              approval  timeout   rollback  from risk  force push  after rollback
//	production    yes       24 hours  yes       Medium     approve     approve
//	staging       no        4 hours   yes       High       approve     approve
//	development   no        1 hour    no        Critical   allow       auto
//
// All have one approver, no window, and a minute each for staging and verification.
func Default(environment string) Policy {
	p := Policy{
		MinimumApprovers: 1, ApprovalTimeout: 4 * time.Hour, AutoRollback: true,
		AfterRollback: Approve, ForcePush: Approve, MinimumRiskLevelForApproval: model.RiskHigh,
		HealthCheckTimeout: time.Minute, StagingTimeout: time.Minute, RemovedFeaturesRisk: defaultRemovedFeatures(),
	}
	switch envname.Canonical(environment) {
	case "staging":
	case "development":
		p.ApprovalTimeout = time.Hour
		p.AutoRollback = false
		p.MinimumRiskLevelForApproval = model.RiskCritical
		p.ForcePush = Allow
		p.AfterRollback = Auto
	default:
		p.RequiresApproval = true
		p.ApprovalTimeout = 24 * time.Hour
		p.MinimumRiskLevelForApproval = model.RiskMedium
	}
	return p
}

// Override is the entry of a file for one environment. A nil field has the environment's default.
type Override struct {
	RequiresApproval            *bool
	MinimumApprovers            *int
	ForbidAuthorApproval        *bool
	ApprovalTimeout             *time.Duration
	AllowedDays                 []time.Weekday
	AllowedHours                *Hours
	TimeZone                    *string
	AutoRollback                *bool
	RollbackRequiresApproval    *bool
	AfterRollback               *string
	ForcePush                   *string
	MinimumRiskLevelForApproval *model.Risk
	HealthCheckTimeout          *time.Duration
	StagingTimeout              *time.Duration
	Blackouts                   []Blackout
	After                       *Gate
	RemovedFeaturesRisk         *RemovedFeatures
	Feeds                       *string
}

// Hours are minutes since midnight; End may be 1440, and before Start if the hours go past midnight.
type Hours struct {
	Start, End int
}

// Value returns the replicated form of a policy: the fields that the state
// machine needs, and the normalised text for rules that need a calendar. It
// fails only where Normalise does.
func (p Policy) Value() (*pb.PolicyValue, error) {
	canonical, err := p.Normalise()
	if err != nil {
		return nil, fmt.Errorf("normalise the policy: %w", err)
	}
	var after *pb.GateValue
	if p.After != (Gate{}) {
		after = &pb.GateValue{Environment: p.After.Environment, HealthyForMs: p.After.HealthyFor.Milliseconds(), Feeds: p.AllFeeds()}
	}
	return &pb.PolicyValue{
		RequiresApproval:         p.RequiresApproval,
		MinimumApprovers:         uint32(p.MinimumApprovers),
		ForbidAuthorApproval:     p.ForbidAuthorApproval,
		ApprovalTimeoutMs:        p.ApprovalTimeout.Milliseconds(),
		AutoRollback:             p.AutoRollback,
		RollbackRequiresApproval: p.RollbackRequiresApproval,
		ApproveAfterRollback:     p.AfterRollback == Approve,
		ApproveRewrite:           p.ForcePush == Approve,
		MinimumRisk:              pb.RiskValue(p.MinimumRiskLevelForApproval),
		HealthCheckTimeoutMs:     p.HealthCheckTimeout.Milliseconds(),
		StagingTimeoutMs:         p.StagingTimeout.Milliseconds(),
		Canonical:                canonical,
		After:                    after,
	}, nil
}
