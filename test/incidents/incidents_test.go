package incidents

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/format"
)

var (
	depth  = flag.Int("depth", 2, "TestEverySequence plays all sequences of up to this many steps")
	random = flag.Int("random", 20, "how many sequences TestRandomSequences plays for each setup")
)

var setups = []setup{
	{name: "manual", approvals: true},
	{name: "automatic"},
	{name: "trusting", trusting: true, noAutoRollback: true},
	{name: "strict", approvals: true, rollbackApprovals: true},
	{name: "gated", gated: true},
	{name: "tags", tags: true},
	{name: "short-history", historyLimit: 1},
}

// play returns the operator's surprise with the steps that led to it, or "".
func play(i *incident, steps func()) (failure string) {
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case surprise:
			failure = fmt.Sprintf("%s: %s", strings.Join(i.steps, " "), cause)
		default:
			panic(cause)
		}
	}()
	steps()
	return ""
}

func forEachSetup(t *testing.T, test func(*testing.T, *incident, *statusNode)) {
	for _, s := range setups {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			test(t, newIncident(s, fsm.FormatVersion), newStatusNode(t))
		})
	}
}

func TestEverySequence(t *testing.T) {
	forEachSetup(t, func(t *testing.T, start *incident, status *statusNode) {
		played := 0
		level := []*incident{start}
		for length := 1; length <= *depth; length++ { // breadth first, so that a failure has a shortest sequence
			var next []*incident
			for _, before := range level {
				for _, s := range commonSteps {
					i := before.fork()
					failure := play(i, func() {
						if !i.take(s.name) {
							return
						}
						played++
						if length < *depth {
							next = append(next, i.fork())
						}
						status.followAdvice(i)
					})
					if failure != "" {
						t.Fatal(failure)
					}
				}
			}
			level = next
		}
		t.Logf("%d sequences", played)
	})
}

func TestRandomSequences(t *testing.T) {
	forEachSetup(t, func(t *testing.T, start *incident, status *statusNode) {
		for number := range uint64(*random) {
			source := rand.New(rand.NewPCG(number, 0))
			i := start.fork()
			failure := play(i, func() {
				for length := 6 + source.IntN(9); len(i.steps) < length; {
					i.take(allSteps[source.IntN(len(allSteps))].name)
				}
				status.followAdvice(i)
			})
			if failure != "" {
				t.Fatal(failure)
			}
		}
	})
}

// The rules of format 10 are still there, for replaying its logs. They show that the model can fail.
func TestModelFindsTheFaultsOfFormat10(t *testing.T) {
	status := newStatusNode(t)
	for sequence, want := range map[string]string{
		"automatic reset rollback":                            "serves v1, not v2",
		"manual revert expire rollback":                       "serves v1, not v2",
		"manual revert stop rollback":                         "serves v1, not v2",
		"manual revert rollback":                              "the head is served, and a deployment waits",
		"manual revert rollback stop commit approve rollback": "serves v1, not v2",
		"manual revert stop failing approve rollback":         "serves v1, not v2",
		"manual rollback pause commit approve revert":         "v4 starts after Git has taken it back",
		"manual pause commit commit approve revert":           "v5 starts after Git has taken it back",
		"short-history reset pause approve revert":            "v2 starts after Git has taken it back",
		"strict rollback expire":                              "has not expired",
		"automatic rejected rollback":                         "the rollback to v2 is refused",
		"short-history rollback":                              "the rollback to v2 is refused",
	} {
		words := strings.Fields(sequence)
		s := setups[slices.IndexFunc(setups, func(s setup) bool { return s.name == words[0] })]
		outcome := func(enabled uint32) string {
			i := newIncident(s, enabled)
			return play(i, func() {
				for _, word := range words[1:] {
					i.take(word)
				}
				status.followAdvice(i)
			})
		}
		if failure := outcome(format.ServedTargets - 1); !strings.Contains(failure, want) {
			t.Errorf("%s, in format 10: %q, want %q", sequence, failure, want)
		}
		if failure := outcome(fsm.FormatVersion); failure != "" {
			t.Errorf("%s %s", s.name, failure)
		}
	}
}
