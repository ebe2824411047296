package changelimit

import (
	"math/rand/v2"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// step returns a published load that removes and adds the given numbers of features, in a layer that starts with
// `before` features. The ids are stable, and the extent never changes.
func step(before, removed, added int) Change {
	at := func(features int) *Load {
		if features == 0 {
			return &Load{}
		}
		return &Load{Features: features, Located: features, Extent: &Box{10, 50, 12, 52}}
	}
	after := before - removed + added
	return Change{Published: true,
		Before: before, After: after, Removed: removed, Added: added, Compared: true, StableIDs: true, From: at(before), To: at(after)}
}

func waiting(c Change) Change {
	c.Published = false
	return c
}

func TestSuggestionFitsTheRecentLoads(t *testing.T) {
	const box = "bbox: [9, 49, 13, 53] }"
	quiet := step(300, 1, 1)
	moved := step(300, 0, 0)
	moved.Moved = 300
	abroad := moved
	abroad.To = &Load{Features: 300, Located: 300, Extent: &Box{130, -30, 132, -28}}
	shifted := step(300, 0, 0)
	shifted.NeedsBounds = true
	halved := step(300, 200, 0)
	halved.NeedsRemoved = true
	bounded := Limits{Bounds: &Bounds{10, 40, Box{9.5, 49, 13, 53}}}
	statesBoth := bounded
	statesBoth.Removed = "10%"
	statesBoth.Moved = "0"
	for name, test := range map[string]struct {
		own     Limits
		changes []Change
		want    string
	}{
		"nothing is held":            {Limits{Removed: Any}, []Change{quiet}, "{ removed: any }"},
		"a loss, and the way back":   {Limits{Moved: "0"}, []Change{waiting(step(300, 200, 0))}, "{ removed: 75%, added: 220, moved: 0 }"},
		"an earlier load":            {Limits{}, []Change{quiet, step(300, 30, 0), quiet}, "{ removed: 15% }"},
		"a count stays a count":      {Limits{Removed: "0"}, []Change{step(300, 10, 0)}, "{ removed: 11 }"},
		"unless it is most features": {Limits{Removed: "0", Added: Any}, []Change{step(300, 150, 0)}, "{ removed: 55%, added: any }"},
		"the policy's default rule":  {Limits{}.ForFeed(), []Change{halved}, "{ removed: 75% }"},
		"a register's rare turnover": {Limits{}, []Change{step(300, 60, 60), quiet, quiet}, "{ removed: 25% }"},
		"a rare move of all":         {Limits{}, []Change{quiet, moved}, "{}"},

		"a waiting empty table":   {Limits{}, []Change{waiting(step(300, 300, 0)), quiet}, "{}"},
		"a waiting tenfold table": {Limits{}, []Change{waiting(step(300, 0, 2700)), quiet}, "{}"},
		"a tiny tenfold table":    {Limits{}, []Change{waiting(step(2, 0, 18))}, "{}"},
		"a waiting move abroad":   {Limits{}, []Change{waiting(abroad), quiet}, "{}"},

		"a turnover":               {Limits{}, []Change{waiting(step(24, 6, 4))}, "{ bounds: { min: 12, max: 48, " + box + " }"},
		"frequent resizing":        {Limits{Removed: "6%"}, []Change{step(40, 10, 0), step(30, 0, 10)}, "{ bounds: { min: 15, max: 80, " + box + " }"},
		"all move within the box":  {Limits{}, []Change{waiting(moved)}, "{ bounds: { min: 150, max: 600, " + box + " }"},
		"all move again and again": {Limits{}, []Change{quiet, moved, moved}, "{ bounds: { min: 150, max: 600, " + box + " }"},
		"a sign of moves":          {Limits{}, []Change{waiting(shifted)}, "{ bounds: { min: 150, max: 600, " + box + " }"},
		"an approved empty table":  {Limits{}, []Change{step(8, 8, 0)}, "{ bounds: { min: 0, max: 16, " + box + " }"},
		"the advice of 0.8.0":      {Limits{Removed: Any, Added: "6930%", Moved: "0"}, []Change{moved}, "{ bounds: { min: 150, max: 600, " + box + " }"},

		"damage widens no bound":   {bounded, []Change{waiting(step(20, 0, 200))}, "{ bounds: { min: 10, max: 40, bbox: [9.5, 49, 13, 53] } }"},
		"an approved load does":    {bounded, []Change{step(20, 0, 30)}, "{ bounds: { min: 10, max: 100, " + box + " }"},
		"limits beside the bounds": {statesBoth, []Change{step(20, 20, 20)}, "{ bounds: { min: 10, max: 40, bbox: [9.5, 49, 13, 53] }, moved: 0 }"},
	} {
		test.own.Dialect = NewestRules
		if got := test.own.Suggest(test.changes).Format(YAML); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

// The older load moves 56 of 100 features, and the newest moves 9 of 10. A percentage that allows both with a margin
// would be 100%. Suggest never proposes that for a layer without bounds, so it keeps the limit of 30 features.
func TestOlderLoadDoesNotExcludeANewerOne(t *testing.T) {
	newest := step(10, 0, 0)
	newest.Moved = 9
	older := step(100, 0, 0)
	older.Moved = 56
	own := Limits{Moved: "30", Dialect: NewestRules}
	if got := own.Suggest([]Change{newest, older}).Format(YAML); got != "{ moved: 30 }" {
		t.Errorf("got %s", got)
	}
}

func TestSuggestionIsWrittenInTheSyntaxOfItsFile(t *testing.T) {
	limits := Limits{Bounds: &Bounds{1, 150, Box{-125, 32, -114, 42.5}}, Removed: "75%", Moved: "0", Columns: map[string]Limit{"no": Any, "last name": "1.5%"}}
	for syntax, want := range map[Syntax]string{
		YAML: `{ bounds: { min: 1, max: 150, bbox: [-125, 32, -114, 42.5] }, removed: 75%, moved: 0, columns: { "last name": 1.5%, "no": any } }`,
		JSON: `{ "bounds": { "min": 1, "max": 150, "bbox": [-125, 32, -114, 42.5] }, "removed": "75%", "moved": 0, "columns": { "last name": "1.5%", "no": "any" } }`,
	} {
		if got := limits.Format(syntax); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestConsequenceNamesWhatALoadCouldLose(t *testing.T) {
	for want, limits := range map[string]Limits{
		"Without review, one load could then remove 225 of 300 features.":                                  {Removed: "75%"},
		"Without review, one load could then remove 15 of 300 features, and change every value.":           {Changed: Any},
		"Without review, one load could then remove 15 of 300 features, and change every value of status.": {Columns: map[string]Limit{"status": Any, "name": "30%"}},
		"Without review, one load could then replace 300 of 300 features with others anywhere in the box, and leave as few as 1.": {
			Bounds: &Bounds{Min: 1, Max: 600},
		},
	} {
		if got := limits.Consequence(300); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// For any initial limits, the suggestion must let the newest published load pass. As the manual promises, it must contain
// neither "removed: any" nor a percentage above 100.
func TestSuggestedLimitsAllowAPublishedLoad(t *testing.T) {
	seed.Run(t, 10, func(t *testing.T, random *rand.Rand) {
		for range 2000 {
			own := randomLimits(random)
			changes := make([]Change, 1+random.IntN(3))
			for i := range changes {
				changes[i] = Change{Counts: randomCounts(random), Published: true}
			}
			suggested := own.Suggest(changes)
			if suggested.Equal(own) && own.Passes(changes[0]) {
				continue
			}
			isHighPercentage := suggested.Added.isPercent() && suggested.Added.number() > 100
			if !suggested.Passes(changes[0]) || isHighPercentage || suggested.Removed == Any {
				t.Fatalf("for %+v, %s becomes %s", changes, own.Format(YAML), suggested.Format(YAML))
			}
		}
	})
}
