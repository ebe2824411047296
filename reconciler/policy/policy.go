package policy

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/duration"
	"github.com/honua-io/honua-gitops/internal/syntax/envname"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// File is the path of the policy file in a repository.
const File = ".gitops/deployment-policy.yaml"

// The values of ForcePush and AfterRollback.
const (
	Approve = "approve" // needs approval
	Auto    = "auto"    // AfterRollback: an earlier rollback is no reason for approval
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
	AfterRollback            string // Approve or Auto: the first new configuration after a rollback
	ForcePush                string // Approve or Allow: a rewritten branch
	// MinimumRiskLevelForApproval is the risk from which on a deployment needs approval, whatever RequiresApproval says.
	MinimumRiskLevelForApproval model.Risk
	HealthCheckTimeout          time.Duration // how long verification may take; 1 s to 24 hours
	StagingTimeout              time.Duration // how long staging may take; 1 s to 24 hours
	After                       Gate          // what another environment has to serve first
	RemovedFeaturesRisk         RemovedFeatures
}

// LongName returns the name under which Default knows an environment: production for prod, staging for stage and
// development for dev, in any case; every other name is its own. Use it only if the second format of the log is in
// force. Before that, short names have the defaults of staging.
func LongName(environment string) string { return envname.Canonical(environment) }

// Default returns the policy of an environment that has none. It depends on the name, and all other names are treated
// like staging. LongName handles short names.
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
	switch environment {
	case "production":
		p.RequiresApproval, p.ApprovalTimeout, p.MinimumRiskLevelForApproval = true, 24*time.Hour, model.RiskMedium
	case "development":
		p.ApprovalTimeout, p.AutoRollback, p.MinimumRiskLevelForApproval = time.Hour, false, model.RiskCritical
		p.ForcePush, p.AfterRollback = Allow, Auto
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
}

// Hours are minutes since midnight; End may be 1440, and before Start if the hours go past midnight.
type Hours struct {
	Start, End int
}

// key is one key of a policy: how it is read, what it changes, and its canonical form.
type key struct {
	name string
	// read returns the function that reads the key's value into an override.
	read func(*Override) func(field)
	// apply sets the value of the override in a policy.
	apply func(*Override, *Policy)
	// write returns the canonical form, which encoding/json encodes; nil leaves the key out.
	write func(*Policy) any
}

const blackoutsKey = "blackouts"

// keys returns all keys, in their order in the canonical form. The order must never change, because equal policies
// would then have other digests. A new key goes to the end, and is left out if it has its default.
func keys() []key {
	return []key{
		single("requiresApproval", field.boolean, func(o *Override) **bool { return &o.RequiresApproval }, func(p *Policy) *bool { return &p.RequiresApproval }),
		single("minimumApprovers", approvers, func(o *Override) **int { return &o.MinimumApprovers }, func(p *Policy) *int { return &p.MinimumApprovers }),
		single("forbidAuthorApproval", field.boolean, func(o *Override) **bool { return &o.ForbidAuthorApproval }, func(p *Policy) *bool { return &p.ForbidAuthorApproval }),
		span("approvalTimeout", approvalTimeout, func(o *Override) **time.Duration { return &o.ApprovalTimeout }, func(p *Policy) *time.Duration { return &p.ApprovalTimeout }),
		{
			name: "allowedDays", read: func(o *Override) func(field) { return func(f field) { o.AllowedDays = days(f) } },
			apply: func(o *Override, p *Policy) {
				if o.AllowedDays != nil {
					p.Window.Days = o.AllowedDays
				}
			},
			write: func(p *Policy) any { return canonicalDays(p.Window) },
		},
		{
			name: "allowedHours", read: func(o *Override) func(field) { return into(&o.AllowedHours, hours) },
			apply: func(o *Override, p *Policy) {
				if o.AllowedHours != nil {
					p.Window.Start, p.Window.End = o.AllowedHours.Start, o.AllowedHours.End
				}
			},
			write: func(p *Policy) any { return canonicalHours(p.Window) },
		},
		single("timeZone", timeZone, func(o *Override) **string { return &o.TimeZone }, func(p *Policy) *string { return &p.Window.TimeZone }).
			as(func(p *Policy) any { return cmp.Or(p.Window.TimeZone, "UTC") }),
		single("autoRollback", field.boolean, func(o *Override) **bool { return &o.AutoRollback }, func(p *Policy) *bool { return &p.AutoRollback }),
		single("rollbackRequiresApproval", field.boolean, func(o *Override) **bool { return &o.RollbackRequiresApproval }, func(p *Policy) *bool { return &p.RollbackRequiresApproval }),
		single("afterRollback", words(Approve, Auto), func(o *Override) **string { return &o.AfterRollback }, func(p *Policy) *string { return &p.AfterRollback }),
		single("forcePush", words(Approve, Allow), func(o *Override) **string { return &o.ForcePush }, func(p *Policy) *string { return &p.ForcePush }),
		single("minimumRiskLevelForApproval", riskLevel,
			func(o *Override) **model.Risk { return &o.MinimumRiskLevelForApproval }, func(p *Policy) *model.Risk { return &p.MinimumRiskLevelForApproval }),
		span("healthCheckTimeout", stepTimeout, func(o *Override) **time.Duration { return &o.HealthCheckTimeout }, func(p *Policy) *time.Duration { return &p.HealthCheckTimeout }),
		span("stagingTimeout", stepTimeout, func(o *Override) **time.Duration { return &o.StagingTimeout }, func(p *Policy) *time.Duration { return &p.StagingTimeout }),
		{
			name: blackoutsKey, read: func(*Override) func(field) { return nil }, // the function environment reads them last
			apply: func(o *Override, p *Policy) {
				if o.Blackouts != nil {
					p.Window.Blackouts = o.Blackouts
				}
			},
			write: func(p *Policy) any { return canonicalBlackouts(p.Window) },
		},
		single("after", gate, func(o *Override) **Gate { return &o.After }, func(p *Policy) *Gate { return &p.After }).
			as(func(p *Policy) any { return canonicalGate(p.After) }),
		single("removedFeaturesRisk", removedFeatures, func(o *Override) **RemovedFeatures { return &o.RemovedFeaturesRisk }, func(p *Policy) *RemovedFeatures { return &p.RemovedFeaturesRisk }).
			as(func(p *Policy) any { return canonicalRemovedFeatures(p.RemovedFeaturesRisk) }),
	}
}

// single returns a key with one value, which the canonical form has unchanged.
func single[T any](name string, read func(field) (T, bool), from func(*Override) **T, to func(*Policy) *T) key {
	return key{
		name: name,
		read: func(o *Override) func(field) { return into(from(o), read) },
		apply: func(o *Override, p *Policy) {
			if given := *from(o); given != nil {
				*to(p) = *given
			}
		},
		write: func(p *Policy) any { return *to(p) },
	}
}

// span returns a key with a duration.
func span(name string, read func(field) (time.Duration, bool), from func(*Override) **time.Duration, to func(*Policy) *time.Duration) key {
	return single(name, read, from, to).as(func(p *Policy) any { return duration.Format(*to(p)) })
}

// as returns the key with another canonical form.
func (k key) as(write func(*Policy) any) key {
	k.write = write
	return k
}

func words(known ...string) func(field) (string, bool) {
	return func(f field) (string, bool) { return f.word(known...) }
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
		after = &pb.GateValue{Environment: p.After.Environment, HealthyForMs: p.After.HealthyFor.Milliseconds(), Feeds: strings.Fields(p.After.Feeds)}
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
