package changelimit

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// I29.
func TestBoundsJudgeALoadByItself(t *testing.T) {
	box := Box{-125, 32, -114, 42}
	bounded := Limits{Bounds: &Bounds{Min: 2, Max: 150, Box: box}, Dialect: NewestRules}
	stated := bounded
	stated.Removed = "50%"
	for name, test := range map[string]struct {
		limits Limits
		load   Load
		first  bool
		want   string
	}{
		"the smallest":        {limits: bounded, load: Load{Features: 2, Located: 2}},
		"the largest":         {limits: bounded, load: Load{Features: 150, Located: 2}},
		"too few geometries":  {limits: bounded, load: Load{Features: 100, Located: 1}, want: "the layer has 1 feature with a geometry; bounds.min is 2"},
		"too many features":   {limits: bounded, load: Load{Features: 151, Located: 2}, want: "the layer has 151 features; bounds.max is 150"},
		"a stated limit":      {limits: stated, load: Load{Features: 9, Located: 9}, want: "the layer loses 100 of 100 features; the limit is 50 %"},
		"a first load":        {limits: stated, load: Load{Features: 9, Located: 9}, first: true},
		"an empty first load": {limits: stated, first: true, want: "the layer has 0 features with a geometry; bounds.min is 2"},
		"one geometry outside": {
			limits: bounded, load: Load{Features: 9, Located: 9, Outside: []Outside{{Box{0, 0, 1, 1}, 9}, {box, 1}}},
			want: "the geometry is outside bounds.bbox in 1 of 9 features",
		},
		"an earlier load near the edge": {limits: bounded, load: Load{Features: 9, Located: 9, Extent: &Box{-126, 32, -120, 43}}},
		"an earlier load beyond it": {
			limits: bounded, load: Load{Features: 10, Located: 10, Extent: &Box{-126, 32, -120, 40}},
			want: "the geometry is outside bounds.bbox in 1 of 10 features",
		},
	} {
		after := test.load.Features
		counts := Counts{Before: 100, After: after, Removed: 100, Added: after, Compared: true, To: &test.load, First: test.first}
		if got := strings.Join(Set{test.limits}.Violations(counts), " | "); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

// I29.
func TestStatingOrWideningBoundsRaisesALimit(t *testing.T) {
	within := func(least, most int, box Box) Limits { return Limits{Bounds: &Bounds{least, most, box}} }
	pacific := Box{170, -20, -170, 20}
	own := within(5, 50, pacific)
	for want, test := range map[string][2]Limits{
		"":                                  {own, within(6, 49, Box{175, -20, 180, 10})},
		"bounds replace the default limits": {{}, own},
		"the bounds are removed":            {own, {}},
		"bounds.min from 5 to 4":            {own, within(4, 50, pacific)},
		"bounds.max from 50 to 51":          {own, within(5, 51, pacific)},

		"bounds.bbox from [170, -20, -170, 20] to [-170, -20, 170, 20]": {own, within(5, 50, Box{-170, -20, 170, 20})},
		"bounds.bbox from [170, -20, -170, 20] to [170, -21, -170, 20]": {own, within(5, 50, Box{170, -21, -170, 20})},
		"bounds.bbox from [170, -20, -170, 20] to [170, -20, -170, 21]": {own, within(5, 50, Box{170, -20, -170, 21})},
		"bounds replace the default limits | removed from 30 % to any":  {{Removed: "30%"}, own},
	} {
		if got := strings.Join(test[0].Raises(test[1]), " | "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// loadAt returns a load with perPosition point features at each of the positions.
func loadAt(perPosition int, positions ...[2]float64) *Load {
	var extent Extent
	for _, p := range positions {
		for range perPosition {
			extent.Add(Box{p[0], p[1], p[0], p[1]})
		}
	}
	return extent.Load(perPosition * len(positions))
}

func TestBoundsHaveWideMargins(t *testing.T) {
	for name, test := range map[string]struct {
		loads []*Load
		want  Bounds
	}{
		"a state": {
			[]*Load{loadAt(10, [2]float64{-122, 34}, [2]float64{-120, 36}), loadAt(75, [2]float64{-118, 38})},
			Bounds{10, 150, Box{-124, 32, -116, 40}},
		},
		"both sides of the antimeridian": {
			[]*Load{loadAt(7, [2]float64{144, 13}, [2]float64{-156, 21}, [2]float64{-176, 17})}, Bounds{11, 42, Box{114, 9, -126, 25}},
		},
		"the whole world": {
			[]*Load{loadAt(5, [2]float64{-120, -80}, [2]float64{0, 80}, [2]float64{120, 0})}, Bounds{8, 30, Box{-180, -90, 180, 90}},
		},
		"one feature, whose position stays hidden": {[]*Load{loadAt(1, [2]float64{7.123, 51.456})}, Bounds{1, 5, Box{6.5, 50.5, 8.5, 52.5}}},
		"one place":           {[]*Load{loadAt(10, [2]float64{0.01, -0.01})}, Bounds{5, 20, Box{0, -0.02, 0.02, 0}}},
		"a night without any": {[]*Load{loadAt(0), loadAt(8, [2]float64{7.5, 51.5})}, Bounds{0, 16, Box{6.5, 50.5, 8.5, 52.5}}},
	} {
		if got := boundsAround(test.loads); got.Box.String() != test.want.Box.String() || *got != test.want {
			t.Errorf("%s: got %v, want %v", name, *got, test.want)
		}
	}
	if got := boundsAround([]*Load{loadAt(0)}); got != nil {
		t.Errorf("without a geometry, the bounds are %v", *got)
	}
}

func TestExtentIsTheNarrowestBoxAroundAllPositions(t *testing.T) {
	seed.Run(t, 200, func(t *testing.T, random *rand.Rand) {
		centre := random.Float64() * 360
		spread := seed.Pick(random, 0, 0.5, 40, 170)
		positions := make([][2]float64, 1+random.IntN(20))
		for i := range positions {
			positions[i] = [2]float64{math.Remainder(centre+spread*random.Float64(), 360), random.Float64()*180 - 90}
		}
		box := *loadAt(10, positions...).Extent
		for _, p := range positions {
			inLongitudes := box[0] <= p[0] && p[0] <= box[2]
			if box[0] > box[2] {
				inLongitudes = box[0] <= p[0] || p[0] <= box[2]
			}
			if !inLongitudes || p[1] < box[1] || p[1] > box[3] || box.width() > spread+0.021 {
				t.Fatalf("the box around %v is %v", positions, box)
			}
		}
	})
}
