package config

import (
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/syntax/duration"
)

// DeploymentPolicy is the policy in a node's file. Its keys are those of a repository's policy file, such as
// "requiresApproval", and it marshals to the input of policy.ParseEnvironment. A missing key has the environment's
// default.
type DeploymentPolicy map[string]any

// Keys of a policy that this package uses before the policy is parsed.
const (
	policyDays  = "allowedDays"
	policyHours = "allowedHours"
	policyAfter = "after"
	policyLoss  = "removedFeaturesRisk"
)

// PolicyFor returns the policy for an environment: DeploymentPolicy, with the
// keys that the environment's entry in DeploymentPolicies overrides.
func (g *GitOps) PolicyFor(environment string) DeploymentPolicy {
	merged := DeploymentPolicy{}
	maps.Copy(merged, g.DeploymentPolicy)
	for name, own := range g.DeploymentPolicies {
		if strings.EqualFold(name, environment) {
			maps.Copy(merged, own)
		}
	}
	return merged
}

// set stores a value in the form that it has in a policy file.
func (p *DeploymentPolicy) set(key string, value any) {
	if span, ok := value.(time.Duration); ok {
		value = duration.Format(span)
	}
	if *p == nil {
		*p = DeploymentPolicy{}
	}
	(*p)[key] = value
}

// rule reads one key of a policy. In policy files, the same key begins with a small letter.
func rule[T any](t *table, name string, k kind[T], p *DeploymentPolicy, help string) {
	var value *T
	optional(t, name, k, &value, help)
	if value != nil {
		p.set(strings.ToLower(name[:1])+name[1:], *value)
	}
}

func (p *DeploymentPolicy) describe(t *table) {
	rule(t, "RequiresApproval", flag(), p, "Every deployment waits for approval. Default: false for staging and development, else true.")
	rule(t, "MinimumApprovers", count(100), p, "The number of people who have to approve. Default: 1.")
	rule(t, "ForbidAuthorApproval", flag(), p, "People who contributed to the change or started the deployment cannot approve it. Default: false.")
	rule(t, "ApprovalTimeout", span(), p,
		"A deployment that nobody approves fails after this time. Default: 4 h for staging, 1 h for development, else 24 h.")
	var days []string
	list(t, "AllowedDays", oneOf(weekdays()...), &days, "Days on which deployments may start. Default: all.")
	if days != nil {
		p.set(policyDays, days)
	}
	t.section("AllowedHours", func(t *table) {
		var hours DeploymentPolicy
		rule(t, "Start", clock(), &hours, "Deployments may start from this time of day.")
		rule(t, "End", clock(), &hours, "Deployments may start until this time of day.")
		if hours != nil {
			p.set(policyHours, hours)
		}
	})
	rule(t, "TimeZone", zone(), p, "Time zone of AllowedDays and AllowedHours. Default: UTC.")
	rule(t, "AutoRollback", flag(), p, "Roll back when verification fails. Default: false for development, else true.")
	rule(t, "RollbackRequiresApproval", flag(), p, "Rollbacks wait for approval too. Default: false.")
	rule(t, "AfterRollback", oneOf("approve", "auto"), p,
		"Whether new data need approval if they replace all files that a rollback undid. Default: auto for development, else approve.")
	rule(t, "ForcePush", oneOf("approve", "allow"), p, "Whether a rewritten branch needs approval. Default: allow for development, else approve.")
	rule(t, "MinimumRiskLevelForApproval", oneOf("Low", "Medium", "High", "Critical"), p,
		"Deployments of at least this risk wait for approval. Default: High for staging, Critical for development, else Medium.")
	rule(t, "HealthCheckTimeout", span(), p, "Timeout for verification. Default: 1 minute.")
	rule(t, "StagingTimeout", span(), p, "Timeout for staging. Progress with data files extends it. Default: 1 minute.")
	t.section("After", func(t *table) {
		var gate DeploymentPolicy
		rule(t, "Environment", plain(), &gate, "Deployments wait until this environment has served the same commit.")
		rule(t, "HealthyFor", span(), &gate, "That environment must have been healthy for this time since then.")
		var feeds []string
		list(t, "Feeds", plain(), &feeds, "Layers that change more often than that, and pass although they were replaced.")
		if len(feeds) > 0 {
			gate.set("feeds", feeds)
		}
		var tests []string
		list(t, "Tests", plain(), &tests, "Tests that each changed layer has to pass in that environment.")
		if len(tests) > 0 {
			gate.set("tests", tests)
		}
		rule(t, "TestTimeout", span(), &gate, "A deployment needs approval once a test has not reported for this time. Default: 2 hours.")
		if gate != nil {
			p.set(policyAfter, gate)
		}
	})
	var feeds []string
	list(t, "Feeds", plain(), &feeds, "Layers whose data files may change again while a deployment waits.")
	if len(feeds) > 0 {
		p.set("feeds", feeds)
	}
	t.section("RemovedFeaturesRisk", func(t *table) {
		var loss DeploymentPolicy
		rule(t, "Share", share(), &loss, "A change that removes more than this part of a layer's features has at least the risk Risk. Default: 0.5.")
		rule(t, "Risk", oneOf("Low", "Medium", "High", "Critical"), &loss, "The least risk of such a change. Default: High.")
		if loss != nil {
			p.set(policyLoss, loss)
		}
	})
}

// share is a number from 0 to 1.
func share() kind[float64] {
	return kind[float64]{name: "number from 0 to 1", example: "0.5", parse: func(s string) (float64, error) {
		n, err := strconv.ParseFloat(s, 64)
		if err != nil || !(n >= 0 && n <= 1) {
			return 0, parseError("is not a number from 0 to 1")
		}
		return n, nil
	}}
}

func weekdays() []string {
	var names []string
	for day := time.Sunday; day <= time.Saturday; day++ {
		names = append(names, day.String())
	}
	return names
}

// clock is a time of day. "24:00" is the end of the day.
func clock() kind[string] {
	return kind[string]{name: "time of day", example: `"09:30"`, parse: func(s string) (string, error) {
		if _, err := time.Parse("15:04", s); (err != nil || len(s) != len("15:04")) && s != "24:00" {
			return "", parseError("is not a time of day")
		}
		return s, nil
	}}
}

func zone() kind[string] {
	return kind[string]{name: "time zone", example: `"Europe/Berlin" or "UTC"`, parse: func(s string) (string, error) {
		if _, err := time.LoadLocation(s); err != nil || s == "" || s == "Local" {
			return "", parseError("is not a time zone that this machine knows")
		}
		return s, nil
	}}
}
