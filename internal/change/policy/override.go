package policy

import (
	"errors"
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
)

// errRange is wrapped by the errors of values outside what a policy allows.
var errRange = errors.New("out of range")

// The limits of a policy's values.
const (
	maxApprovers       = 100
	minTimeout         = time.Second
	maxApprovalTimeout = 365 * 24 * time.Hour
	maxStepTimeout     = 24 * time.Hour
)

// Resolve returns the policy of an environment. It applies the override from the repository's file to the defaults, or
// else the one from the node's settings. Either override may be nil. Errors wrap errWindow or errRange.
func Resolve(environment string, file, settings *Override) (Policy, error) {
	base := Default(environment)
	switch {
	case file != nil:
		return file.over(base)
	case settings != nil:
		return settings.over(base)
	default:
		return base, nil
	}
}

// over returns the base with the override applied.
func (o Override) over(base Policy) (Policy, error) {
	for _, k := range keys() {
		k.apply(&o, &base)
	}
	window, err := base.Window.resolved()
	if err != nil {
		return Policy{}, err
	}
	base.Window = window
	return base, base.check()
}

// check repeats the checks of the file's reader, for overrides that do not come from a file.
func (p Policy) check() error {
	switch {
	case p.MinimumApprovers < 1 || p.MinimumApprovers > maxApprovers:
		return fmt.Errorf("%w: minimumApprovers must be from 1 to %d", errRange, maxApprovers)
	case p.ApprovalTimeout < minTimeout || p.ApprovalTimeout > maxApprovalTimeout:
		return fmt.Errorf("%w: approvalTimeout must be from 1 second to 365 days", errRange)
	case p.HealthCheckTimeout < minTimeout || p.HealthCheckTimeout > maxStepTimeout:
		return fmt.Errorf("%w: healthCheckTimeout must be from 1 second to 24 hours", errRange)
	case p.StagingTimeout < minTimeout || p.StagingTimeout > maxStepTimeout:
		return fmt.Errorf("%w: stagingTimeout must be from 1 second to 24 hours", errRange)
	case p.AfterRollback != Approve && p.AfterRollback != Auto:
		return fmt.Errorf("%w: afterRollback must be %s or %s", errRange, Approve, Auto)
	case p.ForcePush != Approve && p.ForcePush != Allow:
		return fmt.Errorf("%w: forcePush must be %s or %s", errRange, Approve, Allow)
	case p.MinimumRiskLevelForApproval < model.RiskLow || p.MinimumRiskLevelForApproval > model.RiskCritical:
		return fmt.Errorf("%w: minimumRiskLevelForApproval must be a risk level", errRange)
	}
	return errors.Join(p.After.check(), p.RemovedFeaturesRisk.check())
}
