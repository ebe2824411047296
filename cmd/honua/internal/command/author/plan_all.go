package author

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/reviewpage"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/change/plans"
)

// allPlans is the output of `plan` without -e.
type allPlans struct {
	Environments []plans.Plan `json:"environments"`
	// Failed are the environments that have no plan. Their errors go to stderr.
	Failed []string `json:"failed"`
}

// printAll prints the plan of every environment that exists at either revision. An invalid environment does not hide the
// plans of the others, but makes the command fail.
func (p planner) printAll(ctx context.Context, from, to string, exitCode bool) error {
	s := p.session
	environments, err := p.local.Environments(ctx, from, to)
	if err != nil {
		return err
	}
	all := allPlans{Environments: []plans.Plan{}, Failed: []string{}}
	var forPage []reviewpage.Plan
	changes := false
	for _, environment := range environments {
		plan, err := p.since(ctx, from, to, environment)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			if !errors.Is(err, cli.ErrReported) {
				s.Report(fmt.Errorf("%s: %w", terminal.Sanitize(environment), err))
			}
			all.Failed = append(all.Failed, environment)
			continue
		}
		all.Environments = append(all.Environments, plan.Plan)
		if s.Flags.Output == formatHTML { // other outputs need not keep the models
			forPage = append(forPage, plan)
		}
		changes = changes || !plan.Empty()
	}
	if s.Flags.Output == formatHTML {
		err = writePlanPage(ctx, s.Out, p.local, forPage, all.Failed)
	} else {
		err = printAllPlans(s, all)
	}
	switch {
	case err != nil:
		return err
	case len(all.Failed) > 0:
		return cli.ErrReported
	case changes && exitCode:
		return cli.ErrPending
	}
	return nil
}

// printAllPlans prints the plans that have changes, and then names the other environments in one line. Identical
// plans are printed once, under the names of all their environments.
func printAllPlans(s *cli.Session, all allPlans) error {
	if s.Structured() {
		return s.Print(all, nil)
	}
	var unchanged []string
	var distinct []plans.Plan
	for _, plan := range all.Environments {
		same := slices.IndexFunc(distinct, func(other plans.Plan) bool {
			other.Environment = plan.Environment
			return reflect.DeepEqual(other, plan)
		})
		switch {
		case plan.Empty():
			unchanged = append(unchanged, terminal.Sanitize(plan.Environment))
		case same >= 0:
			distinct[same].Environment += ", " + plan.Environment
		default:
			distinct = append(distinct, plan)
		}
	}
	separator := ""
	for _, plan := range distinct {
		fmt.Fprint(s.Out, separator)
		separator = "\n"
		if err := s.PrintPlan(plan, false); err != nil {
			return err
		}
	}
	if len(unchanged) == 0 {
		return nil
	}
	_, err := fmt.Fprintf(s.Out, "%sNo changes in %s.\n", separator, strings.Join(unchanged, ", "))
	return err
}
