// Package validation checks a configuration without a cluster, for the commands that report problems in files.
package validation

import (
	"slices"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/reconciler/checkout"
)

// Result is the answer of `validate`.
type Result struct {
	Environment string    `json:"environment"`
	Valid       bool      `json:"valid"`
	Services    int       `json:"services"`
	Layers      int       `json:"layers"`
	Problems    []Problem `json:"problems"`

	// Unchecked is the number of layers that were not compared with their data.
	Unchecked int `json:"-"`
}

// Problem is one problem in a file.
type Problem struct {
	File     string `json:"file"`
	Line     int    `json:"line"`
	Column   int    `json:"column"`
	Field    string `json:"field"`
	Message  string `json:"message"`
	Severity string `json:"severity"`
	Code     string `json:"code"`
}

// Check checks an environment's files, and the policy file of the repository.
func Check(version *checkout.Version) Result {
	result := version.Git
	parsed := version.Parse()
	m := parsed.Model
	problems := parsed.Problems
	if result.Policy != nil {
		rules, more := policy.Parse(policy.File, result.Policy)
		problems = append(problems, more...)
		if result.Environments != nil {
			problems = slices.Concat(problems, rules.Unknown(result.Environments), rules.UnknownGates(result.Environments))
		}
		if m != nil && !model.HasErrors(parsed.Problems) { // else layers may be missing
			problems = append(problems, rules.UnknownFeeds(version.Environment, m)...)
		}
	}
	if m != nil {
		// A cluster refuses such a key unless it serves it already, which files cannot tell.
		isIneffective := func(p model.Problem) bool { return p.Code == model.CodeIneffective }
		problems = slices.DeleteFunc(slices.Clone(problems), isIneffective)
		problems = slices.Concat(problems, parser.IntroducedErrors(nil, m), registry.CheckFilters(m))
	}
	v := Result{Environment: version.Environment, Valid: !model.HasErrors(problems)}
	if m != nil {
		v.Services = len(m.Services)
		v.Layers = m.LayerCount()
	}
	v.Problems = Problems(problems)
	return v
}

// Problems converts problems for output. The result is never nil.
func Problems(problems []model.Problem) []Problem {
	views := []Problem{}
	for _, p := range problems {
		views = append(views, Problem{
			File: p.File, Line: p.Line, Column: p.Column, Field: p.Field, Message: p.Message,
			Severity: p.Severity.String(), Code: p.Code,
		})
	}
	return views
}

// ReadLimits returns the limits that matter without a fetch.
func ReadLimits(l config.Limits) gitsync.Limits {
	return gitsync.Limits{
		MaxFileBytes: l.MaxFileBytes, MaxBundleBytes: l.MaxBundleBytes, MaxFiles: l.MaxFiles,
		MaxDataFileBytes: l.MaxDataFileBytes, MaxHistoryBytes: l.MaxHistoryBytes,
	}
}
