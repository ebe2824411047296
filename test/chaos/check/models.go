package check

import (
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/honua-io/honua-gitops/test/chaos/history"
)

// environmentState is what clients can know of an environment: the reason of its pause, and how far it has come. Only
// clients pause and resume. The two numbers grow by themselves and never go back.
type environmentState struct {
	pause                string
	sequence, activation uint64
}

func environmentModel() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return environmentState{} },
		Step: func(state, input, _ any) (bool, any) {
			s := state.(environmentState)
			c := input.(history.Call)
			switch c.Kind {
			case history.Pause:
				s.pause = c.Reason
			case history.Resume:
				s.pause = ""
			default:
				if c.Seen.Pause != s.pause || c.Seen.Sequence < s.sequence || c.Seen.Activation < s.activation {
					return false, s
				}
				s.sequence = c.Seen.Sequence
				s.activation = c.Seen.Activation
			}
			return true, s
		},
		DescribeOperation: describe,
	}
}

// deploymentState is what clients can know of a deployment that needs approvals: how often it asked for them, how
// long its history is at least, and whose approvals count. Only clients approve. The deployment asks again, and moves on, by
// itself. An approval lapses only when it asks again, and may count again at any time after that.
type deploymentState struct {
	rounds, steps int
	// approvals count now, and given are all so far.
	approvals, given string
}

func approvers(names []string) string {
	sorted := slices.Clone(names)
	slices.Sort(sorted)
	return strings.Join(slices.Compact(sorted), ",")
}

// deploymentModel returns the model for the operations on one deployment. Between two calls, a deployment may ask for
// approvals any number of times. Rounds only increase, so the search stops at the highest round that any read returned.
func deploymentModel(operations []porcupine.Operation) porcupine.Model {
	lastRound := 0
	for _, operation := range operations {
		if call := operation.Input.(history.Call); call.Read() {
			lastRound = max(lastRound, call.Seen.Rounds)
		}
	}
	nondeterministic := porcupine.NondeterministicModel{
		Init: func() []any { return []any{deploymentState{}} },
		Step: func(state, input, _ any) []any {
			return stepDeployment(state.(deploymentState), input.(history.Call), lastRound)
		},
		Equal:             func(a, b any) bool { return a == b },
		DescribeOperation: describe,
	}
	return nondeterministic.ToModel()
}

func stepDeployment(s deploymentState, c history.Call, lastRound int) []any {
	switch c.Kind {
	case history.Approve:
		given := approvers(append(split(s.given), c.Actor))
		next := []any{deploymentState{s.rounds, s.steps, approvers(append(split(s.approvals), c.Actor)), given}}
		for more := 1; s.rounds+more <= lastRound; more++ {
			next = append(next, deploymentState{s.rounds + more, s.steps + more, c.Actor, given})
		}
		return next
	case history.Reject:
		next := []any{deploymentState{s.rounds, s.steps + 1, s.approvals, s.given}}
		for more := 1; s.rounds+more <= lastRound; more++ {
			next = append(next, deploymentState{s.rounds + more, s.steps + more + 1, "", s.given})
		}
		return next
	}
	seen := deploymentState{c.Seen.Rounds, c.Seen.Steps, approvers(c.Seen.Approvals), s.given}
	switch {
	case seen.rounds < s.rounds || seen.steps < s.steps:
		return nil
	case !includes(s.given, seen.approvals):
		return nil
	case seen.rounds == s.rounds && !includes(seen.approvals, s.approvals):
		return nil
	}
	return []any{seen}
}

// includes reports whether a list of approvers has everybody in another.
func includes(all, some string) bool {
	return !slices.ContainsFunc(split(some), func(name string) bool { return !slices.Contains(split(all), name) })
}

func split(list string) []string {
	if list == "" {
		return nil
	}
	return strings.Split(list, ",")
}
