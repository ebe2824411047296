// Package planning computes the plan that leads from one version of an environment to another. The leader, the API and
// `honua plan` all use it, so that they say the same (I19).
//
// # Caching
//
// Unchanged inputs are not processed again. The leader reads only the files whose Git ids changed
// (gitsync/readcache.go), and neither parses nor plans an environment without such files. A node parses each version
// once, and shares one immutable model per environment and digest (internal/change/planning/versions.go). The drift check
// builds its own from the disk. Building a new version's model, logging it and planning it still take time for every
// layer.
package planning

import (
	"bytes"
	"encoding/json"
	"maps"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// Version is one side of a plan. The zero value is an environment that serves nothing.
type Version struct {
	Commit string
	// Time is the time of the commit. Zero means the current time.
	Time  time.Time
	Model *model.Model
	// Policy is the normalised policy; nil if the repository has none for the environment.
	Policy []byte
	// PolicyFile is the policy file of the commit, with the entries of all environments. It is nil if it is not known.
	PolicyFile *policy.Document
	// Warnings are those about the configuration files.
	Warnings []model.Problem
	// Exposures are warnings that the configuration may reveal data by mistake. They come from Model.Exposures. A plan
	// reports only those that the earlier version did not have.
	Exposures []model.Problem
	// Dialect is that of its version, if it has one.
	Dialect model.Dialect
	// Ignored is the first key about access that this dialect is too old to obey, or zero.
	Ignored model.Problem
	// Tables are the Unicode tables of its digests. See With.
	Tables pinned.Tables
}

// Request says what to plan.
type Request struct {
	Environment   string
	Before, After Version
	// Fallback is the normalised policy of a version that has none. If it is empty, that is the environment's default.
	Fallback []byte
	// Signs say how the cluster judges the signs of a broken export.
	Signs SignRules
	// Compare checks and compares the data, which can take long. If it is nil, only the configurations are compared.
	Compare Compare
	// Held are the HoldReasons of the change, in format 13. With one, the plan is High at least.
	Held []plans.Reason
	// PrivateByDefault means that the environment is private unless its version sets Ogc.Access.
	PrivateByDefault bool
	// OpenBefore means that this default does not apply to Before, which an earlier release has deployed.
	OpenBefore bool

	// capturing means that the plan is for a capture, and not for a commit.
	capturing bool
}

// Compare validates the layers' data in the model `after`, and compares them with the data in the model `before`.
type Compare = func(before, after *model.Model) []plans.LayerData

// FallbackPolicy returns the normalised policy that the settings of a cluster give to an environment, or nil.
func FallbackPolicy(state *fsm.State, environment string) []byte {
	if settings := state.Settings().Environment(environment); settings != nil && settings.Policy != nil {
		return settings.Policy.Canonical
	}
	return nil
}

// Make returns the plan, and the errors that keep the new version from being deployed. The caller sets the list of commits
// and the duration.
func Make(r Request) (plans.Plan, []model.Problem) {
	r.After.Policy = r.withoutNewDefaultLossRule()
	changes := r.compare()
	if r.Signs.Undone == nil { // nothing may stop a rollback
		for _, change := range changes {
			model.RefusePublicIDs(change.Problems)
		}
	}
	plan := r.withAccessDefault().diff(changes)
	plan.Environment = r.Environment
	switch {
	case bytes.Equal(r.Before.Policy, r.After.Policy):
	case r.replacesRules():
		plan.AddPolicyValues(r.Environment, policy.File, r.policyChanges())
	case r.adoptsPolicy():
		r.addAdoptedPolicy(&plan)
	default:
		plan.AddPolicy(r.Environment, policy.File, r.policyChanges())
	}
	r.announceReassignedIDs(&plan, changes)
	r.announceCorrections(&plan, changes)
	plan, errs := r.complete(plan, changes)
	addHighRisks(&plan, r.Held)
	r.nameReaders(&plan)
	return plan, append(errs, parser.IntroducedErrors(r.Before.Model, r.After.Model)...)
}

// diff compares the configurations of r.Before and r.After. In a first deployment, the settings and the top-level key
// `catalog` (the environment's title, description and so on) are listed in the plan, but do not raise the risk. No client
// depends on earlier values yet, and most settings are just what `honua init` wrote.
func (r Request) diff(changes []plans.LayerData) plans.Plan {
	if r.Before.Model != nil || r.After.Model == nil {
		return plans.DiffWithData(r.earlierModel(), r.laterModel(), changes)
	}
	rated, unrated := splitSettings(r.After.Model)
	plan := plans.DiffWithData(nil, rated, changes)
	listed := plans.Diff(nil, unrated)
	plan.Added = append(plan.Added, listed.Added...)
	plan.Modified = append(plan.Modified, listed.Modified...)
	return plan
}

// laterModel returns r.After.Model with the fields that only a plan needs. It may be nil.
func (r Request) laterModel() *model.Model {
	if r.After.Model == nil {
		return nil
	}
	later := *r.After.Model // it is shared
	later.AsOf = r.After.Time
	return &later
}

// splitSettings splits m into two models. `settings` has the settings and the top-level key `catalog`, which describes
// the environment. `rest` has everything else.
func splitSettings(m *model.Model) (rest, settings *model.Model) {
	rest = new(*m)
	rest.Settings.Sources = nil
	rest.Extra = maps.Clone(m.Extra)
	settings = &model.Model{Environment: m.Environment, Settings: m.Settings, Extra: map[string]map[string]json.RawMessage{}}
	for path, properties := range m.Extra {
		if len(properties) == 1 && properties["catalog"] != nil { // keep rating files with other keys, which may be typos
			settings.Extra[path] = properties
			delete(rest.Extra, path)
		}
	}
	return rest, settings
}

// replacesRules reports whether the values of a policy change that somebody chose: that of the active version, or one in
// the settings. A first deployment may replace the built-in default, because it has to satisfy both policies.
func (r Request) replacesRules() bool {
	before := r.policyOf(r.Before)
	isDefault := r.Before.Model == nil && bytes.Equal(before, Request{Environment: r.Environment}.policyOf(Version{}))
	return !isDefault && len(plans.DiffJSON(before, r.policyOf(r.After))) > 0
}

// adoptsPolicy reports whether the repository only takes over the policy in effect. The opposite move stays a risk,
// because later changes of the policy would bypass the review.
func (r Request) adoptsPolicy() bool {
	return len(r.Before.Policy) == 0 && len(plans.DiffJSON(r.policyOf(r.Before), r.After.Policy)) == 0
}

// addAdoptedPolicy lists the policy's move to the repository, without a risk.
func (r Request) addAdoptedPolicy(plan *plans.Plan) {
	values := r.policyChanges()
	plan.Modified = append(plan.Modified, plans.Change{
		Kind: plans.KindPolicy, ID: r.Environment, File: policy.File,
		Fields: []string{values[0].Field}, Values: values,
	})
	settingsUnknown := len(r.Fallback) == 0 // as in an offline plan
	if settingsUnknown && r.Before.Model != nil {
		plan.Warnings = append(plan.Warnings, "the new policy is compared with the built-in defaults; "+
			"if the cluster's settings have another policy, the risk there is Critical")
	}
}

// compare checks and compares the data, if the request asks for it.
func (r Request) compare() []plans.LayerData {
	if r.Compare == nil {
		return nil
	}
	return r.Compare(r.Before.Model, r.laterModel())
}

// Promotion is Make for two environments: After is the one whose configuration Before gets. Policies are not compared.
func Promotion(r Request) (plans.Plan, []model.Problem) {
	changes := r.compare()
	return r.complete(plans.PromotionWithData(r.After.Model, r.Before.Model, changes), changes)
}

// complete adds the commits, the warnings, the columns of filters and the data to the difference of the configurations.
func (r Request) complete(plan plans.Plan, changes []plans.LayerData) (plans.Plan, []model.Problem) {
	plan.FromCommit = r.Before.Commit
	plan.ToCommit = r.After.Commit
	addWarnings(&plan, model.NewProblems(r.After.Exposures, r.Before.Exposures), nil) // first, because lists are truncated
	addWarnings(&plan, r.After.Warnings, r.Before.Warnings)
	plan.Migrations = plans.MigrationsWithData(r.Before.Model, r.After.Model, cql.PropertyNames, changes)
	if r.Compare != nil {
		r.addData(&plan, changes)
	}
	var errs []model.Problem
	for _, change := range changes {
		errs = append(errs, addDataWarnings(&plan, change)...)
	}
	plan.Warnings = append(plan.NewWarnings(), plan.ExistingWarnings...) // truncation should not drop the new ones
	return plan, errs
}

// addData rates the risk of the changes to the layers' data, and adds them to the plan, together with any suggested limits.
func (r Request) addData(plan *plans.Plan, changes []plans.LayerData) {
	for i := range changes {
		changes[i].Unlimited = r.Signs.IgnoreLimits
	}
	r.judgeLosses(changes)
	r.applySignRules(changes)
	plan.AddData(changes)
	if r.Signs.Undone == nil { // a rollback is no reason to change what a layer expects
		r.addAdvice(plan, changes)
	}
}

// policyChanges returns the fields that differ. If there are none, a file has come or gone that repeats the fallback. That
// still matters, because it decides whether a commit or an operator can change the policy.
func (r Request) policyChanges() []plans.FieldChange {
	changes := plans.DiffJSON(r.policyOf(r.Before), r.policyOf(r.After))
	before := r.Before.policySource()
	after := r.After.policySource()
	if len(changes) == 0 && before != after {
		return []plans.FieldChange{{Field: "source", Before: before, After: after + ", with the same values"}}
	}
	return changes
}

func (v Version) policySource() string {
	if len(v.Policy) > 0 {
		return "the repository"
	}
	return "the settings of the cluster"
}

// policyOf returns the normalised policy that is in force while a version is active.
func (r Request) policyOf(v Version) []byte {
	switch {
	case len(v.Policy) > 0:
		return v.Policy
	case len(r.Fallback) > 0:
		return r.Fallback
	}
	normalised, _ := policy.Default(r.Environment).Normalise() // never fails for a default
	return normalised
}
