package incidents

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// playAsTeam plays steps on a copy of an incident, and returns that.
func playAsTeam(t *testing.T, start *incident, words ...string) *incident {
	t.Helper()
	i := start.fork()
	failure := play(i, func() {
		for _, word := range words {
			i.takeAsTeam(word)
		}
		i.settle()
	})
	if failure != "" {
		t.Error(failure)
	}
	return i
}

// randomWords returns the names of random steps. Polls miss half of the commits if misses is set.
func randomWords(source *rand.Rand, steps []step, count int, misses bool) (words []string) {
	for range count {
		position := source.IntN(len(steps))
		word := steps[position].name
		if misses && position < commitSteps && source.IntN(2) == 0 {
			word += "+"
		}
		words = append(words, word)
	}
	return words
}

func TestI39RandomSequencesOfATeam(t *testing.T) {
	t.Parallel()
	start := newIncident(t, setup{chained: true}, newStatusNode(t))
	stream := seed.Get(t)
	for number := range uint64(seed.Count(3 * *random)) {
		source := rand.New(rand.NewPCG(number, stream))
		playAsTeam(t, start, randomWords(source, teamSteps(), 8+source.IntN(9), true)...)
	}
}

// The team's own checks judge safety. These sequences also say what production serves in the end, so nothing waits in vain.
func TestI39SequencesOfATeam(t *testing.T) {
	t.Parallel()
	start := newIncident(t, setup{chained: true}, newStatusNode(t))
	for sequence, want := range map[string]string{
		"pause-staging north rollback-development title pause-staging":                     "v3",
		"pause-staging north rollback-development south pause-staging":                     "v3",
		"pause-staging north rollback-development rename pause-staging":                    "v3",
		"pause-staging north rollback-development north pause-staging":                     "v5",
		"pause-staging north rollback-development undo title pause-staging":                "v3+title6",
		"pause-staging feed rollback-development title feed pause-staging":                 "v3+title5+feed6",
		"pause-staging north rollback-development title approve-development pause-staging": "v4+title5",
		"pause-production north stop-production title pause-production":                    "v3",
		"pause-production north stop-production undo north pause-production":               "v3",
		"pause-production north stop-production north approve-production pause-production": "v5",
		"pause-production north undo+ typo pause-production":                               "v3",
		"pause-production north typo pause-production typo":                                "v4",
		"pause-production north title undo pause-production":                               "v3+title5",
		"pause-production north undo+ north pause-production":                              "v6",
		"extra rollback-development extra":                                                 "v3+extra4",
		"north rollback-production undo title":                                             "v3+title6",
		"pause-development feed+ rollback-production undo+ rollback-development":           "v2",
		"pause-production feed feed feed pause-production":                                 "v3+feed6",
	} {
		if got := playAsTeam(t, start, strings.Fields(sequence)...).servedIn(production).String(); got != want {
			t.Errorf("%s: production serves %s, want %s", sequence, got, want)
		}
	}
}

// I21. An approved deployment waits, and more commits arrive.
func TestOutcomeIsTheSameWhereverPollsFall(t *testing.T) {
	t.Parallel()
	start := newIncident(t, setup{chained: true, approvals: true}, newStatusNode(t))
	start = playAsTeam(t, start, "pause-production", "north+", "title")
	start = playAsTeam(t, start, "approve-staging", "approve-production")
	stream := seed.Get(t)
	for number := range uint64(seed.Count(2 * *random)) {
		source := rand.New(rand.NewPCG(number, stream))
		words := randomWords(source, teamSteps()[:commitSteps], 2+source.IntN(3), false)
		seen := playAsTeam(t, start, append(words, "pause-production")...)
		missed := playAsTeam(t, start, strings.Fields(strings.Join(words, "+ ")+" pause-production")...)
		if seen.servedIn(production) != missed.servedIn(production) {
			t.Errorf("%s: production serves %s, but %s if polls miss commits", words, seen.servedIn(production), missed.servedIn(production))
		}
	}
}
