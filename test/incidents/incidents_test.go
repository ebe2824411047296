package incidents

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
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
			test(t, newIncident(t, s, newStatusNode(t)))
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

// Each of these sequences once surprised the operator. Its first word is the name of its setup.
func TestSequencesOfPastFaults(t *testing.T) {
	t.Parallel()
	api := newStatusNode(t)
	for _, sequence := range []string{
		"automatic reset rollback",
		"manual revert expire rollback",
		"manual revert stop rollback",
		"manual revert rollback",
		"manual revert rollback stop commit approve rollback",
		"manual revert stop failing approve rollback",
		"manual rollback pause commit approve revert",
		"manual pause commit commit approve revert",
		"short-history reset pause approve revert",
		"strict rollback expire",
		"automatic rejected rollback",
		"short-history rollback",
		"manual pause commit approve title revert-earlier",
		"cautious rollback title",
		"cautious rollback lift",
		"cautious rollback retry",
		"strict rollback rerun",
		"automatic job-pause pause job-resume",
		"automatic job-overrun pause job-resume",
		"automatic job-pause job-resume pause job-resume",
		"automatic rollback forward rollback",
		"automatic readme rollback",
		"automatic rollback restore",
		"automatic rollback rollback restore rollback",
		"short-history readme reset rollback",
		"short-history readme rollback lift restore",
		"automatic pause restore",
		"automatic pause commit stop title pause",
		"automatic pause job-resume",
		"automatic rollback forward revert",
		"automatic commit rollback rollback forward rollback",
		"automatic rollback revert rollback forward",
		"automatic rollback revert title rollback forward revert-earlier",
		"automatic rollback revert readme rollback forward revert-earlier",
		"automatic readme readme rollback forward reset rollback revert",
		"short-history failing readme revert-earlier rollback",
	} {
		words := strings.Fields(sequence)
		s := setups[slices.IndexFunc(setups, func(s setup) bool { return s.name == words[0] })]
		i := newIncident(t, s, api)
		failure := play(i, func() {
			for _, word := range words[1:] {
				i.take(word)
			}
			api.followAdvice(i)
		})
		if failure != "" {
			t.Errorf("%s %s", s.name, failure)
		}
	}
}

// The model can fail: each case makes the cluster do something other than what the operator asked for.
func TestModelNoticesPlantedFaults(t *testing.T) {
	t.Parallel()
	api := newStatusNode(t)
	rollback := &pb.Payload{Command: &pb.Payload_Rollback{Rollback: &pb.RollbackCommand{Environment: production, Reason: "wrong"}}}
	resume := &pb.Payload{Command: &pb.Payload_Resume{Resume: &pb.ResumeCommand{Environment: production}}}
	for want, plant := range map[string]func(*incident){
		"serves v2, not v1": func(i *incident) {
			i.expectsRollback(i.had[0], manual)
			i.decideAs(onCall, rollback)
		},
		"the rollback to v2 has not happened": func(i *incident) {
			i.expectsRollback(i.previousGood(), manual)
		},
		`should be that of ["admin"]`: func(i *incident) {
			i.take("pause")
			i.decideAs(onCall, resume)
		},
	} {
		i := newIncident(t, setup{name: "automatic"}, api)
		failure := play(i, func() {
			plant(i)
			i.take("failover")
		})
		if !strings.Contains(failure, want) {
			t.Errorf("the model says %q, want %q", failure, want)
		}
	}
}
