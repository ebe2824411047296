package incidents

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// auditedSetups are those in which the ledger judges, by name.
var auditedSetups = map[string]setup{
	"plain":    {},
	"two":      {twoApprovers: true},
	"timed":    {timed: true},
	"upgraded": {earlier: true},
}

func newAuditedIncident(t *testing.T, s setup) *incident {
	s.chained = true
	s.audited = true
	return newIncident(t, s, newStatusNode(t))
}

// playAudited plays steps on a copy of an incident. It returns the copy, and the first fault with the steps that led to it.
func playAudited(start *incident, words ...string) (i *incident, failure string) {
	i = start.fork()
	return i, play(i, func() {
		for _, word := range words {
			i.takeAudited(word)
			expect(len(i.ledger.faults) == 0, "%s", strings.Join(i.ledger.faults[:min(len(i.ledger.faults), 1)], ""))
		}
	})
}

// Each sequence let refused data through in format 13, or shows what a rule costs. It begins with the name of its setup, and
// says what production serves in the end.
func TestI39SequencesOfTheLedger(t *testing.T) {
	t.Parallel()
	starts := map[string]*incident{}
	for name, s := range auditedSetups {
		starts[name] = newAuditedIncident(t, s)
	}
	for sequence, want := range map[string]string{
		// A file returns after its fix.
		"plain north rollback-production north ann-production title again":                "v5+title6",
		"plain north rollback-production north ann-production title again ann-production": "v4+title6",
		"plain north rollback-development north retry-development":                        "v5",
		"plain north rollback-development undo south":                                     "v4",
		// A feed is reverted, and then gets new data.
		"plain pause-production feed title unfeed pause-production":                    "v3+title5",
		"timed feed title unfeed feed wait":                                            "v3+title5+feed7",
		"plain pause-production feed feed title feed pause-production":                 "v3+title6+feed7",
		"plain pause-production feed title unfeed pause-production feed":               "v3+title5+feed7",
		"plain pause-production feed title unfeed revert pause-production":             "v3",
		"plain pause-production feed title unfeed pause-staging feed pause-production": "v3+title5",
		// A job approves.
		"plain pause-production north stop-production title pause-production job-production":   "v3",
		"two pause-production north stop-production title pause-production ann-production":     "v3",
		"two north rollback-production title ann-production ann-production job-production":     "v3",
		"two north rollback-production title ann-production bob-production":                    "v4+title5",
		"plain pause-production north rollback-development title override-production":          "v4+title5",
		"plain pause-production north rollback-development title pause-production job-staging": "v3",
		// A restore serves what was rolled back.
		"plain pause-production north backup rollback-staging restore title pause-production": "v3",
		// A layer is renamed with its file.
		"plain pause-production extra rollback-staging move ann-development": "v3",
		"plain extra rollback-production move":                               "v3",
		"plain extra remove rollback-production extra ann-production remove": "v3+extra6",
		// A return ends only the refusal of its target.
		"plain north north rollback-production revert rollback-production return-production": "v5",
		"plain north rollback-production return-production north":                            "v5",
		"plain north title far-production undo":                                              "v3",
		"plain north north far-production north ann-production revert revert revert":         "v6",
		// Bystanders.
		"plain pause-production north feed narrow-production undo pause-production": "v3+feed5",
		"plain north rollback-production undo end-production north":                 "v6",
		"plain north rollback-production undo end-production again":                 "v3",
		// Staging has a definition of its own, and corrects it.
		"timed title own wait":                "v3",
		"timed title own wait ann-production": "v3+title4",
		// Lists beyond each limit.
		"plain wide north rollback-production undo wide again":                                                            "v3+wide7",
		"plain wide wide rollback-production revert north again":                                                          "v7+wide4",
		"plain pause-production " + strings.Repeat("north stop-production ", 7) + "north pause-production job-production": "v3",
		"plain pause-production " + strings.Repeat("north stop-production ", 7) + "north pause-production ann-production": "v11",
		// The upgrade.
		"upgraded north rollback-production north ann-production upgrade again":               "v5",
		"upgraded north rollback-production undo upgrade north":                               "v3",
		"upgraded pause-production north rollback-development north upgrade pause-production": "v5",
		"upgraded wide wide rollback-production revert upgrade north":                         "v3+wide4",
		"upgraded backup north rollback-production upgrade restore title":                     "v3",
	} {
		words := strings.Fields(sequence)
		i, failure := playAudited(starts[words[0]], words[1:]...)
		if got := i.servedIn(production).String(); failure != "" || got != want {
			t.Errorf("%s: production serves %s, want %s; %s", sequence, got, want, failure)
		}
	}
}

// randomLedgerWords returns the names of random steps. A third of them are commits.
func randomLedgerWords(source *rand.Rand, without ...string) (words []string) {
	var general, decisions []string
	for _, word := range slices.Sorted(maps.Keys(ledgerSteps())) {
		verb, _, isDecision := strings.Cut(word, "-")
		switch {
		case slices.Contains(without, verb):
		case isDecision:
			decisions = append(decisions, word)
		default:
			general = append(general, word)
		}
	}
	for range 15 + source.IntN(15) {
		if source.IntN(3) == 0 {
			words = append(words, general[source.IntN(len(general))])
		} else {
			words = append(words, decisions[source.IntN(len(decisions))])
		}
	}
	return words
}

func TestI39RandomSequencesOfTheLedger(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"plain", "two", "timed"} {
		start := newAuditedIncident(t, auditedSetups[name])
		for number := range uint64(seed.Count(*random)) {
			words := randomLedgerWords(rand.New(rand.NewPCG(number, seed.Get(t))), "wide")
			if _, failure := playAudited(start, words...); failure != "" {
				t.Errorf("%s %s", name, failure)
			}
		}
	}
}

// laxer lists why format 14 may deploy a version that format 13 stops. d is that deployment in format 13, or nil.
var laxer = map[string]func(d *fsm.Deployment, i *incident, p placed) bool{
	"a person has accepted it, where a hold closed the gate, or approvals were reset for good": func(_ *fsm.Deployment, i *incident, p placed) bool {
		return i.ledger.people(p, func(*acceptance) bool { return true }) > 0
	},
	"it waited when a layer was refused, has none of that content, and the hold has ended or is dormant": func(d *fsm.Deployment, _ *incident, _ placed) bool {
		return d != nil && strings.Contains(d.Held, " was put on hold in ")
	},
}

// Whatever format 13 stops, format 14 stops too, and it asks no more often without a cause. Each sequence runs in both until
// their readers get different versions.
func TestFormat14StopsWhatFormat13Stops(t *testing.T) {
	t.Parallel()
	starts := []*incident{newAuditedIncident(t, setup{earlier: true}), newAuditedIncident(t, setup{})}
	var needless [2]int
	for number := range uint64(seed.Count(*random)) {
		earlier := starts[0].fork()
		later := starts[1].fork()
		for _, word := range randomLedgerWords(rand.New(rand.NewPCG(number, seed.Get(t))), "wide", "upgrade", "narrow", "end", "job") {
			before := later.fork()
			for _, i := range []*incident{earlier, later} {
				if failure := play(i, func() { i.takeAudited(word) }); failure != "" {
					t.Fatal(failure)
				}
			}
			if !slices.Equal(earlier.steps, later.steps) || earlier.ledger.refusals != later.ledger.refusals {
				break
			}
			needless[0] += earlier.needlessApprovals()
			needless[1] += later.needlessApprovals()
			if earlier.scene(earlier.state) != later.scene(later.state) {
				checkStopped(t, earlier, before, later)
				break
			}
		}
	}
	t.Logf("needless requests for approval: %d in format 13, %d in format 14", needless[0], needless[1])
	if needless[1] > needless[0] {
		t.Errorf("format 14 asks %d times without a cause, and format 13 %d times", needless[1], needless[0])
	}
}

// checkStopped checks the first environment in which the two formats serve different versions. before is later before its last step.
func checkStopped(t *testing.T, earlier, before, later *incident) {
	t.Helper()
	for e, environment := range chain {
		p := placed{e, later.servedIn(environment)}
		if p.version == earlier.servedIn(environment) {
			continue
		}
		if p.version == before.servedIn(environment) || earlier.servedIn(environment) != before.servedIn(environment) {
			return // format 13 has deployed something
		}
		var stopped *fsm.Deployment
		for _, d := range earlier.waitingIn(e) {
			if earlier.commitOf(d.ID).version == p.version {
				stopped = d
			}
		}
		for _, applies := range laxer {
			if applies(stopped, earlier, p) || applies(stopped, before, p) {
				return
			}
		}
		t.Errorf("%s: %s goes live in %s, which format 13 stops", strings.Join(later.steps, " "), p.version, environment)
		return
	}
}

// needlessApprovals counts the deployments that await a person for a refusal or a correction, although the ledger has none.
func (i *incident) needlessApprovals() (count int) {
	for e := range chain {
		for _, d := range i.awaitingIn(e) {
			explicit := slices.Contains(d.ApprovalReasons, "held") || slices.Contains(d.ApprovalReasons, "corrected")
			if explicit && !i.ledger.needsPerson(placed{e, i.commitOf(d.ID).version}, i.scene(i.state)) {
				count++
			}
		}
	}
	return count
}

// After an upgrade at any moment, the ledger finds nothing, unless format 13 had let something through before.
func TestUpgradeKeepsEveryRefusal(t *testing.T) {
	t.Parallel()
	start := newAuditedIncident(t, setup{earlier: true})
	for number := range uint64(seed.Count(*random)) {
		words := randomLedgerWords(rand.New(rand.NewPCG(number, seed.Get(t))), "wide", "upgrade", "far", "unfeed", "return", "restore", "job")
		i, failure := playAudited(start, words[:len(words)/2]...)
		if failure != "" {
			continue
		}
		if _, failure := playAudited(i, append([]string{"upgrade"}, words[len(words)/2:]...)...); failure != "" {
			t.Error(failure)
		}
	}
}
