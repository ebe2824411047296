package csvfile

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/locate"
)

// location says which columns have the geometry: x and y, or wkt. The others are -1.
type location struct {
	x, y, wkt int
	degrees   bool // the names say that the coordinates are longitude and latitude
	qualified bool // the names say more, as those of dme_longitude or start_x do
	pair      bool // wkt was found to have two coordinates in each cell
}

// findLocation sets the columns of the geometry, and the order in a column of pairs. declared are the types of a .csvt.
func (t *table) findLocation(names, declared []string) error {
	if column, eastFirst := t.statedPair(names); column >= 0 {
		t.at = location{x: -1, y: -1, wkt: column}
		t.eastFirst = eastFirst
		return nil
	}
	if err := t.chooseLocation(names, declared); err != nil || t.at.wkt < 0 {
		return err
	}
	var named bool
	t.eastFirst, named = locate.PairOrder(names[t.at.wkt], t.projected, t.in.Dialect)
	if t.in.StatedAxes() && !named {
		return t.settlePairOrder(names[t.at.wkt])
	}
	if t.at.pair {
		t.explainPair(names[t.at.wkt])
	}
	return nil
}

// chooseLocation sets the columns that the options name, or else the most likely ones.
func (t *table) chooseLocation(names, declared []string) error {
	t.at = location{x: t.find(names, t.in.X), y: t.find(names, t.in.Y), wkt: t.find(names, t.in.WKT)}
	for _, option := range [][2]string{{"x", t.in.X}, {"y", t.in.Y}, {"wkt", t.in.WKT}} {
		if option[1] != "" && t.find(names, option[1]) < 0 {
			return reader.NoGeometryError(fmt.Sprintf("line %d: there is no column %q, which %s names; %s", t.line, option[1], option[0], t.describe()+t.updateAdvice()))
		}
	}
	if t.at.wkt >= 0 || (t.at.x >= 0 && t.at.y >= 0) {
		return nil
	}
	const options = "set x and y (--x, --y), or wkt (--wkt)"
	found := append(t.geometryColumns(), t.axisColumns(t.names)...)
	if at, marked := declaredLocation(declared); marked {
		found = []location{at}
	}
	if len(found) == 0 && t.in.StrictImport() {
		found = t.pairColumns()
	}
	if len(found) == 0 || (t.hasValues && !t.locates) {
		advice := t.describe()
		mayHelp, trial := t.optionsMayHelp(names)
		if mayHelp {
			advice = options + "; " + advice
		}
		return reader.Ask(fmt.Errorf("line %d: %w; %s", t.line, reader.ErrNoGeometry, advice), trial)
	}
	slices.SortStableFunc(found, func(a, b location) int { return cmp.Compare(t.rank(a), t.rank(b)) })
	if len(found) > 1 {
		first := found[0].describe(names)
		second := found[1].describe(names)
		if t.rank(found[0]) == t.rank(found[1]) && !t.in.ForReview {
			err := fmt.Errorf("line %d: the geometry can be in %s, or in %s; %s", t.line, first, second, options)
			return reader.Ask(err, found[0].trial(names))
		}
		t.out.Warn(reader.Warning{
			Code: "several_geometries", Column: first,
			Message: fmt.Sprintf("the geometry is read from %s, not from %s; to choose, %s", first, second, options),
		})
	}
	t.at = found[0]
	if t.at.wkt >= 0 {
		t.detected["wkt"] = names[t.at.wkt]
	} else {
		t.detected["x"] = names[t.at.x]
		t.detected["y"] = names[t.at.y]
	}
	return nil
}

// optionsMayHelp reports whether the user could make the file readable by naming its geometry columns with --x and --y,
// or with --wkt. That requires a header row, and either two numeric columns or one column of coordinate pairs.
// The trial is nil unless the values leave only one choice of columns.
func (t *table) optionsMayHelp(names []string) (bool, reader.Trial) {
	if t.hasValues || t.hasCoordinates() {
		return false, nil
	}
	precise := map[int]bool{} // the columns with decimals or with metres, unlike ids and counts
	numeric := map[int]bool{}
	hasPairs := false
	var c locate.Coordinate
	s := t.rows(t.delimiter)
	for n := 0; n <= t.above+sampleRows && s.Scan(); n++ { // errors are reported by the survey
		r := s.Row()
		for i, text := range r.Cells {
			_, _, isPair := locate.SplitPair(text)
			hasPairs = hasPairs || (isPair && r.Line > t.line)
			for _, hemispheres := range []string{"EW", "NS"} {
				c.Read(text, 0, hemispheres)
				if len(c.JSON) > 0 && r.Line > t.line {
					numeric[i] = true
					isPrecise := c.Value != math.Trunc(c.Value) || math.Abs(c.Value) >= 100_000
					if isPrecise && i < len(names) {
						precise[i] = true
					}
				}
			}
		}
	}
	if columns := slices.Sorted(maps.Keys(precise)); len(columns) == 2 {
		return true, location{x: columns[0], y: columns[1], wkt: -1}.trial(names)
	}
	return hasPairs || len(numeric) >= 2, nil
}

// updateAdvice is the end of an error about options that a new export may have outdated.
func (t *table) updateAdvice() string {
	if len(t.in.Types) == 0 { // `layer add` lists the columns of every layer that it writes
		return ""
	}
	return "; if the file has changed, run " + reader.UpdateCommand
}

// rank orders the locations: a geometry says more than a point, and coordinates have to fit the layer's system.
func (t *table) rank(l location) int {
	switch {
	case l.qualified:
		return 3
	case l.wkt >= 0:
		return 0
	case l.degrees != t.projected:
		return 1
	}
	return 2
}

// names returns the names of the columns.
func (l location) names(all []string) []string {
	if l.wkt >= 0 {
		return []string{all[l.wkt]}
	}
	return []string{all[l.x], all[l.y]}
}

// trial returns the options that name the columns.
func (l location) trial(names []string) reader.Trial {
	if l.wkt >= 0 {
		return reader.LocationTrial("", "", names[l.wkt])
	}
	return reader.LocationTrial(names[l.x], names[l.y], "")
}

func (l location) describe(names []string) string {
	if l.wkt >= 0 {
		return fmt.Sprintf("%q", names[l.wkt])
	}
	return fmt.Sprintf("%q and %q", names[l.x], names[l.y])
}

// find returns the position of a name, in any case, or -1.
func (t *table) find(names []string, name string) int {
	name = cell.Name(name)
	return slices.IndexFunc(names, func(other string) bool { return name != "" && t.in.SameName(name, other) })
}

// geometryColumns returns the columns whose first values are geometries, and empty ones that are called so.
func (t *table) geometryColumns() (found []location) {
	geometries := make([]bool, len(t.names))
	filled := make([]bool, len(t.names))
	s := t.rows(t.delimiter)
	for n := 0; n <= t.above+sampleRows && s.Scan(); n++ { // the survey reports errors
		r := s.Row()
		for i, text := range r.Cells[:min(len(r.Cells), len(t.names))] {
			if r.Line > t.line && !cell.IsMissing(text) {
				geometries[i] = geometries[i] || locate.IsGeometry(text)
				filled[i] = true
			}
		}
	}
	for i, name := range t.names {
		if geometries[i] || (!filled[i] && locate.IsGeometryName(name)) {
			found = append(found, location{x: -1, y: -1, wkt: i, qualified: !geometries[i] || !locate.IsGeometryName(name)})
		}
	}
	return found
}

// axisColumns returns the pairs of columns that are named like coordinates.
func (t *table) axisColumns(names []string) (found []location) {
	for _, axes := range locate.FindAxes(t.in.Options, names) {
		found = append(found, location{x: axes.X, y: axes.Y, wkt: -1, degrees: axes.Degrees, qualified: axes.Qualified})
	}
	return found
}
