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
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

var (
	depth  = flag.Int("depth", 2, "TestEverySequence plays all sequences of up to this many steps, or a tenth with -short")
	random = flag.Int("random", 60, "how many sequences TestRandomSequences plays for each setup")
)

var setups = []setup{
	{name: "manual", approvals: true},
	{name: "automatic"},
	{name: "trusting", trusting: true, noAutoRollback: true},
	{name: "cautious", trusting: true, cautious: true},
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

func forEachSetup(t *testing.T, test func(*testing.T, *incident)) {
	for _, s := range setups {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			test(t, newIncident(s, fsm.FormatVersion, newStatusNode(t)))
		})
	}
}

func TestEverySequence(t *testing.T) {
	forEachSetup(t, func(t *testing.T, start *incident) {
		played := 0
		sample := rand.New(rand.NewPCG(seed.Get(t), uint64(slices.Index(setups, start.rules))))
		level := []*incident{start}
		for length := 1; length <= *depth; length++ { // breadth first, so that a failure has a shortest sequence
			var next []*incident
			for _, before := range level {
				for _, s := range commonSteps {
					if testing.Short() && length > 1 && sample.IntN(10) > 0 {
						continue
					}
					i := before.fork()
					failure := play(i, func() {
						if !i.take(s.name) {
							return
						}
						played++
						if length < *depth {
							next = append(next, i.fork())
						}
						i.api.followAdvice(i)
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
	forEachSetup(t, func(t *testing.T, start *incident) {
		for number := range uint64(seed.Count(*random)) {
			source := rand.New(rand.NewPCG(number, 0))
			i := start.fork()
			failure := play(i, func() {
				for length := 6 + source.IntN(9); len(i.steps) < length; {
					i.take(allSteps[source.IntN(len(allSteps))].name)
				}
				i.api.followAdvice(i)
			})
			if failure != "" {
				t.Fatal(failure)
			}
		}
	})
}

// The rules of earlier formats are still there, for replaying their logs. They show that the model can fail.
func TestModelFindsTheFaultsOfFormat10(t *testing.T) {
	t.Parallel()
	findsFaults(t, format.ServedTargets-1, map[string]string{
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
	})
}

func TestModelFindsTheFaultsOfFormat11(t *testing.T) {
	t.Parallel()
	findsFaults(t, format.RevertedLayers-1, map[string]string{
		"manual pause commit approve title revert-earlier": "v4 starts after Git has taken back one of its layers",
		"cautious rollback title":                          "brings back the rolled-back layer a, and its plan does not say so",
		"cautious rollback lift":                           "brings back the rolled-back layer a, and its plan does not say so",
		"cautious rollback retry":                          "brings back the rolled-back layer a, and its plan does not say so",
		"strict rollback rerun":                            "the rollback had no approval",
		"automatic job-pause pause job-resume":             `should be that of ["admin"]`,
		"automatic job-overrun pause job-resume":           `should be that of ["admin"]`,
		"automatic job-pause job-resume pause job-resume":  `should be that of ["admin"]`,
		"automatic rollback forward rollback":              "serves v1, not v2",
		"automatic readme rollback":                        "serves v3, not v2",
		"automatic rollback restore":                       "v3 returns after its rollback, and status does not say so",
		"automatic rollback rollback restore rollback":     "v3 returns after its rollback",
		"short-history readme reset rollback":              "serves v3, not v2",
		"short-history readme rollback lift restore":       "serves v3, not v2",
		"automatic pause restore":                          `should be that of ["admin"]`,
	})
}

// findsFaults plays sequences, each after the name of its setup. They must fail with the given text in an earlier format,
// and pass in the present one.
func findsFaults(t *testing.T, earlier uint32, faults map[string]string) {
	api := newStatusNode(t)
	for sequence, want := range faults {
		words := strings.Fields(sequence)
		s := setups[slices.IndexFunc(setups, func(s setup) bool { return s.name == words[0] })]
		outcome := func(enabled uint32) string {
			i := newIncident(s, enabled, api)
			return play(i, func() {
				for _, word := range words[1:] {
					i.take(word)
				}
				api.followAdvice(i)
			})
		}
		if failure := outcome(earlier); !strings.Contains(failure, want) {
			t.Errorf("%s, in format %d: %q, want %q", sequence, earlier, failure, want)
		}
		if failure := outcome(fsm.FormatVersion); failure != "" {
			t.Errorf("%s %s", s.name, failure)
		}
	}
}
