package cli

import (
	"io"

	"github.com/honua-io/honua-gitops/internal/change/plans"
)

// FormatMarkdown prints a plan as a comment for a pull request.
const FormatMarkdown = "markdown"

// PrintPlan prints a plan in the requested format. With exitCode, it returns ErrPending if the plan has changes.
func (s *Session) PrintPlan(plan plans.Plan, exitCode bool) error {
	var err error
	switch s.Flags.Output {
	case FormatMarkdown:
		err = plans.WriteMarkdown(s.Out, plan)
	case formatWide:
		err = s.WritePlan(s.Out, plan)
	default:
		err = s.Print(plan, func(w io.Writer) error { return s.WritePlan(w, plan) })
	}
	if err == nil && exitCode && !plan.Empty() {
		return ErrPending
	}
	return err
}

// WritePlan writes the text of a plan to Out or Err. A terminal gets no empty sections; scripts may rely on them.
func (s *Session) WritePlan(w io.Writer, plan plans.Plan) error {
	return plans.TextFormat{Wide: s.Flags.Output == formatWide, OmitEmpty: isTerminal(w)}.Write(w, plan)
}
