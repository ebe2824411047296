package sim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
)

// policyRunEvery says which runs are about policies: those whose seed is two more than a multiple of it.
const policyRunEvery = 48

// aboutPolicies reports whether this run is long and has few outages, but many policy changes, rollbacks and restores.
func (w *world) aboutPolicies() bool {
	return w.config.Seed%policyRunEvery == 2 || w.planted(KeepWholePolicy) || w.planted(TrustBackup)
}

// policyModel is the policy in effect for one environment, as it follows from the commands alone. Policies are normalised
// JSON, and "" stands for that of the settings.
type policyModel struct {
	current string
	// retained means that current is not the policy of the active version.
	retained bool
	// beforeDeployment is what an automatic rollback returns to. It is nil unless a deployment was activated in format 6.
	beforeDeployment *string
}

// gateDemand begins the demands of a gate.
const gateDemand = "after staging for "

// demands lists everything that a policy demands. One policy weakens another if it lacks one of its demands. This shares
// no code with the leader's comparison.
func (t *transition) demands(environment, policy string) []string {
	ignoresGate := false
	if policy == "" {
		stored := t.prev.Settings().Environment(environment).Policy
		policy = string(stored.Canonical)
		ignoresGate = stored.After == nil // settings from before format 3 have their gate only in the text
	}
	var values map[string]any
	if err := json.Unmarshal([]byte(policy), &values); err != nil {
		t.broken("simulator", "%v", err)
	}
	if ignoresGate {
		delete(values, "after")
	}
	var list []string
	for key, value := range values {
		if value == true || value == "approve" {
			list = append(list, fmt.Sprint(key, value))
		}
	}
	for n := range int(values["minimumApprovers"].(float64)) {
		list = append(list, fmt.Sprint("approver ", n))
	}
	gate, _ := values["after"].(map[string]any)
	if gate["feeds"] == nil {
		list = append(list, "no feeds")
	}
	healthyFor, _ := gate["healthyFor"].(string)
	wait, _ := time.ParseDuration(healthyFor) // 0 if there is none
	for _, ms := range gateWaits {
		if gate != nil && ms <= wait.Milliseconds() {
			list = append(list, fmt.Sprint(gateDemand, ms))
		}
	}
	risks := []string{"Low", "Medium", "High", "Critical"}
	threshold := slices.Index(risks, values["minimumRiskLevelForApproval"].(string))
	return append(list, risks[threshold:]...)
}

func (t *transition) weakens(environment, current, target string) bool {
	kept := t.demands(environment, target)
	return slices.ContainsFunc(t.demands(environment, current), func(d string) bool { return !slices.Contains(kept, d) })
}

// activatePolicy updates the model for an activation.
func (t *transition) activatePolicy(environment string, op *fsm.Operation) {
	w := t.b.w
	before := t.b.policies[environment]
	next := policyModel{current: w.library.policyIn[op.Digest]}
	switch {
	case op.Kind == fsm.Deploy:
		next.beforeDeployment = &before.current
	case op.Automatic:
		next.current = *cmp.Or(before.beforeDeployment, &next.current)
		if next.current != w.library.policyIn[op.Digest] {
			w.count("policies: retained by an automatic rollback")
		}
	default:
		next.current = t.stricterPolicy(environment, before.current, next.current)
	}
	next.retained = next.current != w.library.policyIn[op.Digest]
	t.b.policies[environment] = next
}

// stricterPolicy checks the policy after a manual rollback, and returns it. It must demand exactly what the current policy
// or the target's demands. Only a gate that could never open is left out, and that must be reported (I24).
func (t *transition) stricterPolicy(environment, current, target string) string {
	env := t.next.Environment(environment)
	result := ""
	if env.Active.Policy != nil {
		result = string(env.Active.Policy.Canonical)
	}
	if t.weakens(environment, current, result) {
		t.broken("I24", "a rollback weakens the policy %s to %s", current, result)
	}
	demanded := t.demands(environment, result)
	wanted := slices.Concat(t.demands(environment, current), t.demands(environment, target))
	for _, demand := range demanded {
		if !slices.Contains(wanted, demand) {
			t.broken("I24", "a rollback demands %q, which neither policy does", demand)
		}
	}
	source := t.prev.Settings().Environment("staging")
	gateCanOpen := source != nil && source.Branch == env.Branch
	lost := slices.DeleteFunc(wanted, func(demand string) bool { return slices.Contains(demanded, demand) })
	for _, demand := range lost {
		if gateCanOpen || !strings.HasPrefix(demand, gateDemand) {
			t.broken("I24", "a rollback to the policy %s does not restore %q", target, demand)
		}
	}
	if reported := planning.UnrestoredControls(t.next, env); (len(reported) > 0) != (len(lost) > 0) {
		t.broken("I24", "a rollback does not restore %q, and %q are reported", lost, reported)
	}
	switch result {
	case target:
		t.b.w.count("policies: restored by a manual rollback")
	case current:
		t.b.w.count("policies: retained by a manual rollback")
	default:
		t.b.w.count("policies: combined by a manual rollback")
	}
	return result
}

// policiesMatch checks that the policy in effect is that of the model (I24).
func (t *transition) policiesMatch() {
	for _, name := range environmentNames {
		settings := t.next.Settings().Environment(name)
		if settings == nil {
			continue
		}
		got := fsm.PolicyInForce(t.next, name)
		want := t.b.policies[name].current
		if (want == "" && got != settings.Policy) || (want != "" && string(got.Canonical) != want) {
			t.broken("I24", "the policy of %s is %s, want %s", name, got.Canonical, cmp.Or(want, "that of the settings"))
		}
		if t.b.policies[name].retained {
			t.countRetained(t.next.Environment(name), got)
		}
	}
}

// countRetained counts what a retained policy has survived.
func (t *transition) countRetained(env *fsm.Environment, policy *fsm.Policy) {
	switch {
	case t.payload.GetRestoreBackup() != nil:
		t.b.w.count("policies: retained through a restore")
	case env.LatestDigest == env.Active.Digest && env.LatestDigest != t.prev.Environment(env.Name).LatestDigest:
		t.b.w.count("policies: retained through a revert")
	case t.payload.GetActivate().GetEnvironment() == env.Name && policy.After != nil:
		t.b.w.count("policies: retained with a gate")
	}
}

// policyChangeIsCritical checks that a deployment was planned against the policy in effect (I24).
func (t *transition) policyChangeIsCritical(d *fsm.Deployment) {
	current := t.b.policies[d.Environment].current
	next := t.b.w.library.policyIn[d.Digest]
	differs := current != "" && next != "" && current != next
	if differs && d.Risk != fsm.Critical {
		t.broken("I24", "deployment %s replaces the policy in effect, and has the risk %s", d.ID, d.Risk)
	}
}

// undoesExpected checks that an accepted rollback undoes the deployment that it names.
func (t *transition) undoesExpected() {
	m := t.payload.GetRollback()
	if m.GetExpectedActiveId() == "" {
		return
	}
	if active := t.b.newest(m.GetEnvironment()).deployment; active != m.GetExpectedActiveId() {
		t.broken("I7", "a rollback of %s undoes %s", m.GetExpectedActiveId(), active)
	}
}
