package sim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
)

// policyModel is the policy in effect for one environment, as it follows from the commands alone. Policies are normalised
// JSON, and "" stands for that of the settings.
type policyModel struct {
	current string
	// beforeDeployment is what an automatic rollback returns to. It is nil unless a deployment was activated in format 6.
	beforeDeployment *string
}

// demands lists everything that a policy demands. One policy weakens another if it lacks one of its demands. This shares
// no code with the leader's comparison.
func (t *transition) demands(environment, policy string) []string {
	if policy == "" {
		policy = string(t.prev.Settings().Environment(environment).Policy.Canonical)
	}
	var values map[string]any
	if err := json.Unmarshal([]byte(policy), &values); err != nil {
		t.broken("simulator", "%v", err)
	}
	var list []string
	for key, value := range values {
		if value == true || value == "approve" || key == "after" {
			list = append(list, fmt.Sprint(key, value))
		}
	}
	for n := range int(values["minimumApprovers"].(float64)) {
		list = append(list, fmt.Sprint("approver ", n))
	}
	if gate, _ := values["after"].(map[string]any); gate["feeds"] == nil {
		list = append(list, "no feeds")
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
	w, before := t.b.w, t.b.policies[environment]
	next := policyModel{current: w.library.policyIn[op.Digest]}
	switch {
	case !t.prev.FormatEnabled(fsm.SixthFormat):
	case op.Kind == fsm.Deploy:
		next.beforeDeployment = &before.current
	case op.Automatic:
		next.current = *cmp.Or(before.beforeDeployment, &next.current)
		if next.current != w.library.policyIn[op.Digest] {
			w.count("policies: retained by an automatic rollback")
		}
	case t.weakens(environment, before.current, next.current):
		w.count("policies: retained by a manual rollback")
		next.current = before.current
	case next.current != before.current:
		w.count("policies: restored by a manual rollback")
	}
	t.b.policies[environment] = next
}

// policiesMatch checks that the policy in effect is that of the model (I24).
func (t *transition) policiesMatch() {
	for _, name := range environmentNames {
		settings := t.next.Settings().Environment(name)
		if settings == nil {
			continue
		}
		got, want := fsm.PolicyInForce(t.next, name), t.b.policies[name].current
		if (want == "" && got != settings.Policy) || (want != "" && string(got.Canonical) != want) {
			t.broken("I24", "the policy of %s is %s, want %s", name, got.Canonical, cmp.Or(want, "that of the settings"))
		}
	}
}

// policyChangeIsCritical checks that a deployment was planned against the policy in effect (I24).
func (t *transition) policyChangeIsCritical(d *fsm.Deployment) {
	current, next := t.b.policies[d.Environment].current, t.b.w.library.policyIn[d.Digest]
	differs := current != "" && next != "" && current != next
	if differs && t.prev.FormatEnabled(fsm.SixthFormat) && d.Risk != fsm.Critical {
		t.broken("I24", "deployment %s replaces the policy in effect, and has the risk %s", d.ID, d.Risk)
	}
}

// undoesExpected checks that an accepted rollback undoes the deployment that it names.
func (t *transition) undoesExpected() {
	m := t.payload.GetRollback()
	if m.GetExpectedActiveId() == "" || !t.prev.FormatEnabled(fsm.SixthFormat) {
		return
	}
	if active := t.b.newest(m.GetEnvironment()).deployment; active != m.GetExpectedActiveId() {
		t.broken("I7", "a rollback of %s undoes %s", m.GetExpectedActiveId(), active)
	}
}
