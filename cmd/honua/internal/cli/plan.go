package cli

import (
	"io"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// FormatMarkdown prints a plan as a comment for a pull request.
const FormatMarkdown = "markdown"

// PrintPlan prints a plan in the requested format. With exitCode, it returns ErrPending if the plan has changes.
func (s *Session) PrintPlan(plan catalog.Plan, exitCode bool) error {
	var err error
	switch s.Flags.Output {
	case FormatMarkdown:
		err = catalog.WriteMarkdown(s.Out, plan)
	case formatWide:
		err = catalog.WriteWideText(s.Out, plan)
	default:
		err = s.Print(plan, func(w io.Writer) error { return catalog.WriteText(w, plan) })
	}
	if err == nil && exitCode && !plan.Empty() {
		return ErrPending
	}
	return err
}
