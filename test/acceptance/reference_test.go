package acceptance

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/duration"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

func TestReferenceOfRisksAndPolicyDefaults(t *testing.T) {
	pages.CheckGenerated(t, "docs/reference/plans.md", "risks", riskTable())
	pages.CheckGenerated(t, "docs/reference/policies.md", "defaults", defaultsTable())
}

// riskTable has a row for each kind of change, and a column for each risk. What breaks clients is bold.
func riskTable() string {
	risks := []model.Risk{model.RiskLow, model.RiskMedium, model.RiskHigh, model.RiskCritical}
	var kinds []plans.Kind
	changes := map[plans.Kind]map[model.Risk][]string{}
	for _, r := range plans.Rules() {
		if changes[r.Kind] == nil {
			kinds = append(kinds, r.Kind)
			changes[r.Kind] = map[model.Risk][]string{}
		}
		change := r.Change
		if r.Breaking {
			change = "**" + change + "**"
		}
		changes[r.Kind][r.Risk] = append(changes[r.Kind][r.Risk], change)
	}
	var b strings.Builder
	b.WriteString("| change of |")
	for _, risk := range risks {
		fmt.Fprintf(&b, " %s |", risk)
	}
	b.WriteString("\n|" + strings.Repeat("---|", len(risks)+1) + "\n")
	for _, kind := range kinds {
		fmt.Fprintf(&b, "| %s |", kind)
		for _, risk := range risks {
			fmt.Fprintf(&b, " %s |", strings.Join(changes[kind][risk], ", "))
		}
		b.WriteString("\n")
	}
	return b.String()
}

func defaultsTable() string {
	environments := []string{"production", "staging", "development"}
	policies := make([]policy.Policy, len(environments))
	for i, name := range environments {
		policies[i] = policy.Default(name)
	}
	var b strings.Builder
	b.WriteString("| field | production, others | staging | development |\n|---|---|---|---|\n")
	row := func(field string, value func(policy.Policy) any) {
		fmt.Fprintf(&b, "| `%s` |", field)
		for _, p := range policies {
			fmt.Fprintf(&b, " %v |", value(p))
		}
		b.WriteString("\n")
	}
	row("requiresApproval", func(p policy.Policy) any { return p.RequiresApproval })
	row("minimumApprovers", func(p policy.Policy) any { return p.MinimumApprovers })
	row("forbidAuthorApproval", func(p policy.Policy) any { return p.ForbidAuthorApproval })
	row("approvalTimeout", func(p policy.Policy) any { return duration.Format(p.ApprovalTimeout) })
	row("minimumRiskLevelForApproval", func(p policy.Policy) any { return p.MinimumRiskLevelForApproval })
	row("forcePush", func(p policy.Policy) any { return p.ForcePush })
	row("autoRollback", func(p policy.Policy) any { return p.AutoRollback })
	row("rollbackRequiresApproval", func(p policy.Policy) any { return p.RollbackRequiresApproval })
	row("afterRollback", func(p policy.Policy) any { return p.AfterRollback })
	row("stagingTimeout", func(p policy.Policy) any { return duration.Format(p.StagingTimeout) })
	row("healthCheckTimeout", func(p policy.Policy) any { return duration.Format(p.HealthCheckTimeout) })
	return b.String()
}
