package pairing

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/planar"
)

func TestOutlineDistanceAgreesWithAFullSearch(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	walk := func() (orb.LineString, *shape) {
		line := orb.LineString{{10, 0}}
		for range 1 + random.IntN(400) {
			last := line[len(line)-1]
			line = append(line, orb.Point{last[0] + random.NormFloat64()/1000, last[1] + random.NormFloat64()/1000})
		}
		var s shape
		s.read(encode(map[string]any{"type": "LineString", "coordinates": line}))
		return line, &s
	}
	for range 50 {
		first, a := walk()
		second, b := walk()
		want := 0.0
		for _, lines := range [][2]orb.LineString{{first, second}, {second, first}} {
			for _, p := range lines[0] {
				want = max(want, planar.DistanceFrom(lines[1], p)*111_319.5)
			}
		}
		if got := outlineDistance(t.Context(), a, b); math.Abs(got-want) > 0.01 {
			t.Fatalf("got %f m, want %f m", got, want)
		}
	}
}

func circle(vertices int, x, y, radius float64) (ring orb.Ring) {
	for i := range vertices {
		sin, cos := math.Sincos(2 * math.Pi * float64(i) / float64(vertices))
		ring = append(ring, orb.Point{x + radius*cos, y + radius*sin})
	}
	return append(ring, ring[0])
}

// land returns a polygon with lakes in a random order.
func land(random *rand.Rand, shore, lakes int) orb.Polygon {
	polygon := orb.Polygon{circle(shore, 10, 0, 2)}
	for range lakes {
		polygon = append(polygon, circle(4+random.IntN(20), 9+2*random.Float64(), 2*random.Float64()-1, 0.001))
	}
	return polygon
}

func polygonText(polygon orb.Polygon) []byte {
	return encode(map[string]any{"type": "Polygon", "coordinates": polygon})
}

func polygonShape(polygon orb.Polygon) *shape {
	var s shape
	s.read(polygonText(polygon))
	return &s
}

func TestOutlineDistanceOfEditedPolygonsAgreesWithAFullSearch(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 200 {
		before := land(random, 4+random.IntN(200), random.IntN(20))
		after := before.Clone()
		for range random.IntN(4) {
			at := random.IntN(len(after))
			ring := after[at]
			vertex := 1 + random.IntN(len(ring)-2)
			switch random.IntN(5) {
			case 0:
				ring[vertex][0] += random.NormFloat64() / 100
			case 1:
				after[at] = slices.Insert(ring, vertex, orb.Point{ring[vertex][0], ring[vertex][1] + 0.0001})
			case 2:
				ring.Reverse()
			case 3:
				after = slices.Delete(after, max(at, 1), at+1)
			case 4:
				after[at] = after[len(after)-1]
				after[len(after)-1] = ring
			}
		}
		want := 0.0
		for _, pair := range [][2]orb.Polygon{{before, after}, {after, before}} {
			for _, p := range slices.Concat(pair[0]...) {
				want = max(want, planar.DistanceFrom(pair[1], p))
			}
		}
		a := newOutline(polygonShape(before), 1)
		b := newOutline(polygonShape(after), 1)
		got := math.Sqrt(b.farthestFrom(t.Context(), a, a.farthestFrom(t.Context(), b, 0)))
		if math.Abs(got-want) > 1e-14 {
			t.Fatalf("got %v degrees, want %v", got, want)
		}
	}
}

func TestSharedVerticesNeedNoSearch(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	before := land(random, 20_000, 2000)
	shuffled := before.Clone()
	lakes := shuffled[1:]
	random.Shuffle(len(lakes), func(i, j int) { lakes[i], lakes[j] = lakes[j], lakes[i] })
	dented := before.Clone()
	dented[0][10_000][0] += 0.01
	for name, test := range map[string]struct {
		after       orb.Polygon
		maxSearches int
	}{
		"the lakes have another order": {shuffled, 0},
		"a lake is lost":               {shuffled[:len(shuffled)-1], 2 * (outlineProbes + 25)},
		"the shore has a dent":         {dented, 2 * (outlineProbes + 25)},
	} {
		a := newOutline(polygonShape(before), 1)
		b := newOutline(polygonShape(test.after), 1)
		a.farthestFrom(t.Context(), b, 0)
		b.farthestFrom(t.Context(), a, 0)
		if searches := a.searches + b.searches; searches > test.maxSearches {
			t.Errorf("%s: %d searches for %d vertices", name, searches, len(a.points))
		}
	}
}

// A search enters the boxes that hold its point. If the tree followed the order of the parts, nearly all boxes would.
func TestFewBoxesOfTheSegmentTreeOverlap(t *testing.T) {
	o := newOutline(polygonShape(land(rand.New(rand.NewPCG(7, 8)), 1000, 10_000)), 1)
	tree := newSegmentTree(o)
	for p := range slices.Chunk(o.points, 1000) {
		holding := 0
		for _, node := range tree {
			if node.box.Contains(p[0]) {
				holding++
			}
		}
		if holding == 0 || holding > 50 {
			t.Fatalf("%d of %d boxes hold %v", holding, len(tree), p[0])
		}
	}
}

// comparePair compares one feature whose geometry changes.
func comparePair(t *testing.T, before, after []byte) (*Result, Difference) {
	t.Helper()
	side := func(geometry []byte) Side {
		return Side{Table: &table{rows: [][3][]byte{{[]byte("1"), geometry, []byte("{}")}}}, Rows: []int32{0}, HasIDs: true}
	}
	result, err := Compare(t.Context(), side(before), side(after))
	if err != nil {
		t.Fatal(err)
	}
	d, _ := result.DifferenceAt(0)
	if !d.Moved {
		t.Fatalf("got %+v", d)
	}
	return result, d
}

func TestPairIsDescribedOnce(t *testing.T) {
	polygon := land(rand.New(rand.NewPCG(1, 2)), 500, 20)
	result, d := comparePair(t, polygonText(polygon), polygonText(polygon[:20]))
	change := result.GeometryChangeOf(t.Context(), d)
	movement := result.MovementOf(t.Context(), d)
	if change.Kind != Reshape || change.Size == 0 || movement.Outline != change.Size {
		t.Fatalf("%+v, %+v", change, movement)
	}
	result.Trim()
	result.matcher.old.Table = &table{rows: [][3][]byte{{[]byte("1"), []byte("null"), []byte("{}")}}} // another look finds no geometry
	again, _ := result.DifferenceAt(0)
	if result.GeometryChangeOf(t.Context(), again) != change || result.MovementOf(t.Context(), again) != movement {
		t.Error("the geometries were read again")
	}
}

func TestDescribingAPairKeepsItsHeights(t *testing.T) {
	result, d := comparePair(t, []byte(`{"type":"LineString","coordinates":[[0,0,1],[1,0,1]]}`), []byte(`{"type":"LineString","coordinates":[[1,0,1],[2,0,5]]}`))
	if change := result.GeometryChangeOf(t.Context(), d); change.Kind != Shift || !result.MovementOf(t.Context(), d).Reshaped {
		t.Errorf("%+v, %+v", change, result.MovementOf(t.Context(), d))
	}
}

// countdown is a context that ends after it was asked a number of times.
type countdown struct {
	context.Context //nolint:containedctx // it is one

	left  int
	onEnd func()
}

func (c *countdown) Err() error {
	c.left--
	if c.left == -1 {
		c.onEnd()
	}
	if c.left < 0 {
		return context.Canceled
	}
	return nil
}

func TestCancellationStopsTheSearchWithinAPolygon(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	// no lake is near its predecessor's neighbour
	before := land(random, 100, 3000)
	after := land(random, 100, 3000)
	a := newOutline(polygonShape(before), 1)
	b := newOutline(polygonShape(after), 1)
	searches := 0
	a.farthestFrom(&countdown{Context: t.Context(), left: 100, onEnd: func() { searches = b.searches }}, b, 0)
	if searches == 0 || b.searches != searches {
		t.Errorf("%d searches when the context ended, and %d in the end", searches, b.searches)
	}

	result, d := comparePair(t, polygonText(before), polygonText(after))
	result.MovementOf(&countdown{Context: t.Context(), onEnd: func() {}}, d)
	want := outlineDistance(t.Context(), polygonShape(before), polygonShape(after))
	if got := result.MovementOf(t.Context(), d).Outline; got != want {
		t.Errorf("after a cancelled call, the outline moves by %v m, not by %v m", got, want)
	}
}

func TestCancellationStopsThePairing(t *testing.T) {
	const features = 20_000
	var tables [2]table
	var rows []int32
	for row := range features {
		rows = append(rows, int32(row))
		for version := range tables {
			point := encode(map[string]any{"type": "Point", "coordinates": []float64{float64(row) / 1000, float64(version * (row % 2))}})
			tables[version].rows = append(tables[version].rows, [3][]byte{encode(2 * row), point, []byte("{}")})
		}
	}
	reads := func() int { return tables[0].reads + tables[1].reads }
	for left := 0; ; left += features / 2 {
		readsAtEnd := 0
		ctx := &countdown{Context: t.Context(), left: left, onEnd: func() { readsAtEnd = reads() }}
		_, err := Compare(ctx, Side{Table: &tables[0], Rows: rows, HasIDs: true}, Side{Table: &tables[1], Rows: rows, HasIDs: true})
		if ctx.left >= 0 {
			if err != nil || left < 4*features {
				t.Errorf("the context was asked only %d times: %v", left-ctx.left, err)
			}
			return
		}
		if late := reads() - readsAtEnd; !errors.Is(err, context.Canceled) || late > 10 {
			t.Fatalf("after %d checks: %v, and %d more reads", left, err, late)
		}
	}
}
