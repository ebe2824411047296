package pairing

import (
	"bytes"
	"math"
	"strconv"
	"time"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// A coordinate column may be this far from its geometry, because it is rounded, or was converted by another program.
const (
	degreeSlack    = 1e-3
	projectedSlack = 10 // in the unit of the CRS
)

// clockSlack is how far a date may lie after the time of its load without counting as a future date. It allows for time
// zones and clock skew.
const clockSlack = 24 * time.Hour

// routineChanges returns two counts for each column. `routine` counts the changes that are normal in any load: a date
// that moves forward, and a coordinate value that changes together with its geometry. `future` counts the dates that move
// forward and end up more than clockSlack after `asOf`, the time of the load.
func (r *Result) routineChanges(srid int, asOf time.Time) (routine, future []int) {
	m := r.matcher
	routine = make([]int, len(m.columns))
	future = make([]int, len(m.columns))
	hasDates := false
	for column, count := range r.tally.columns {
		hasDates = hasDates || (count.changed > 0 && m.isDate(column))
	}
	features := r.tally.moved
	if hasDates {
		features = r.tally.revalued
	}
	coordinates := newCoordinateTest(srid)
	var dates dateTest
	for _, j := range features {
		i := m.next.partner[j]
		moved := !m.sameGeometry(i, j)
		for _, column := range m.diffValues(i, j) {
			was := m.old.values(i).values[column]
			is := m.next.values(j).values[column]
			switch {
			case m.isDate(column) && dates.movesForward(was, is):
				routine[column]++
				if dates.later.After(asOf.Add(clockSlack)) {
					future[column]++
				}
			case moved && coordinates.axesOf(was, m.old.geometry(i))&coordinates.axesOf(is, m.next.geometry(j)) != 0:
				routine[column]++
			}
		}
	}
	return routine, future
}

func (m *matcher) isDate(column int) bool {
	return m.columns[column].Type == "date" || m.columns[column].Type == "datetime"
}

// dateTest remembers its last answer, because a load gives most rows the same timestamp.
type dateTest struct {
	was, is []byte
	forward bool
	later   time.Time // is, parsed
}

func (t *dateTest) movesForward(was, is []byte) bool {
	if !rawjson.IsString(was) || !rawjson.IsString(is) {
		return false
	}
	if bytes.Equal(was, t.was) && bytes.Equal(is, t.is) {
		return t.forward
	}
	earlier, _, wasDate := instant.Parse(string(rawjson.Text(was)))
	later, _, isDate := instant.Parse(string(rawjson.Text(is)))
	*t = dateTest{was: was, is: is, forward: wasDate && isDate && later.After(earlier), later: later}
	return t.forward
}

// axisSet has a bit for each of longitude, latitude, easting and northing.
type axisSet uint8

const allAxes axisSet = 1<<4 - 1

// coordinateTest tells whether values are coordinates of a geometry.
type coordinateTest struct {
	// project converts to the CRS of the source. It is nil if that is WGS 84, or unknown.
	project projection.Function
}

func newCoordinateTest(srid int) coordinateTest {
	if srid == 0 || srid == geo.WGS84 {
		return coordinateTest{}
	}
	project, _ := projection.Between(geo.WGS84, srid)
	return coordinateTest{project: project}
}

// axesOf returns the axes on which a value lies within a geometry's box. A missing value fits a missing geometry.
func (t coordinateTest) axesOf(value []byte, g *shape) axisSet {
	if g.empty() && blank(value) {
		return allAxes
	}
	number, err := strconv.ParseFloat(string(unquoted(value)), 64)
	if g.empty() || err != nil {
		return 0
	}
	box := g.bound()
	axes := axesWithin(number, box.Pad(degreeSlack))
	if t.project == nil {
		return axes
	}
	minX, minY := t.project(box.Min[0], box.Min[1])
	maxX, maxY := t.project(box.Max[0], box.Max[1])
	if isGeographic := math.Abs(minX) <= 180 && math.Abs(minY) <= 90; isGeographic {
		return axes
	}
	projected := orb.MultiPoint{{minX, minY}, {maxX, maxY}}.Bound()
	return axes | axesWithin(number, projected.Pad(projectedSlack))<<2
}

func axesWithin(number float64, box orb.Bound) (axes axisSet) {
	for axis := range 2 {
		if box.Min[axis] <= number && number <= box.Max[axis] {
			axes |= 1 << axis
		}
	}
	return axes
}
