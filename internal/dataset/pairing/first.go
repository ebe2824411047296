package pairing

import (
	"fmt"
	"math"
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model"
)

// This file has the signs that need no earlier version. Without them, the defects of a layer's first export would become
// the baseline for all later ones.

// A feature of a first version is an outlier if it is more than strayDiagonals diagonals, and more than strayMetres, away
// from the box around the middle nine tenths of the features. That is far more lenient than for a later version, because
// many layers have a few remote features on purpose.
const (
	strayDiagonals   = 10
	strayMetres      = 1_000_000
	minStrayFeatures = 20
)

const (
	// minMirrorFeatures is the least number of features of which a majority can show where the layer is.
	minMirrorFeatures = 3
	continentMetres   = 5_000_000
)

// FirstSigns returns the signs of a layer's first version. `srid` is the EPSG code of the CRS from which it was converted, or 0.
func FirstSigns(s Side, srid int) []Evidence {
	features := newSide(s, model.PropertyNames(s.Columns))
	found := []Evidence{features.firstOutliers(srid), features.firstGarbledText()}
	return slices.DeleteFunc(found, func(e Evidence) bool { return e.Code == "" })
}

// AreaFit says how the features lie in relation to the area of use of the CRS from which they were converted.
func AreaFit(s Side, srid int) projection.Fit {
	features := newSide(s, nil)
	features.locate()
	return projection.FitOf(srid, features.sampleCentres())
}

// sampleCentres returns the centres of located features from all over the file, except those at 0,0.
func (s *side) sampleCentres() (centres []orb.Point) {
	const maxSample = 2000
	stride := max(1, len(s.centres)/maxSample)
	for i := 0; i < len(s.centres); i += stride {
		if s.located(int32(i)) && !within(s.centres[i], orb.Point{}, tolerance) {
			centres = append(centres, s.centres[i])
		}
	}
	return centres
}

func (s *side) firstOutliers(srid int) Evidence {
	s.locate()
	sample := s.sampleCentres()
	if fit := projection.FitOf(srid, sample); fit != projection.Fits {
		return Evidence{Code: model.SignOutliers, Message: MisfitMessage(fit, srid), Rows: slices.Values([]int(nil))}
	}
	core := orb.Bound{}
	limit := math.Inf(1)
	if len(sample) >= minStrayFeatures {
		core = coreOf(sample, len(sample)/20)
		limit = max(strayDiagonals*diagonal(core), strayMetres)
	}
	var rows []int
	atOrigin := 0
	farthest := 0.0
	for i, centre := range s.centres {
		// A shape of the whole world has its centre at 0,0 too.
		isAtOrigin := within(centre, orb.Point{}, tolerance) && within(s.geometry(int32(i)).bound().Max, orb.Point{}, tolerance)
		if !isAtOrigin && (!s.located(int32(i)) || core.Contains(centre)) {
			continue
		}
		away := distanceTo(core, centre)
		if isAtOrigin {
			atOrigin++
		}
		if isAtOrigin || away > limit {
			rows = append(rows, int(s.Rows[i]))
			farthest = max(farthest, away)
		}
	}
	mirrored := slices.DeleteFunc(s.firstMirrored(sample), func(row int) bool {
		_, isFar := slices.BinarySearch(rows, row)
		return isFar
	})
	var message string
	switch {
	case len(rows)+len(mirrored) == 0:
		return Evidence{}
	case len(mirrored) == 0:
		message = outliersMessage(atOrigin, len(rows)-atOrigin, len(s.Rows), farthest)
	case len(rows) == 0:
		message = mirroredMessage(len(mirrored), len(s.Rows))
	default:
		message = outliersMessage(atOrigin, len(rows)-atOrigin, len(s.Rows), farthest) + ", and " + mirroredMessage(len(mirrored), len(s.Rows))
	}
	rows = slices.Sorted(slices.Values(append(rows, mirrored...)))
	return Evidence{Code: model.SignOutliers, Message: message, Rows: slices.Values(rows)}
}

// firstMirrored returns the rows of the features that are more than strayMetres from the others, and would be among them
// with swapped axes or another sign. Unlike a limit in diagonals, that also works for a few features or a whole country.
func (s *side) firstMirrored(sample []orb.Point) (rows []int) {
	if len(sample) < minMirrorFeatures {
		return nil
	}
	core := coreOf(sample, max(1, len(sample)/20))
	others := newFootprint()
	var remote []int32
	for i, centre := range s.centres {
		switch {
		case !s.located(int32(i)), within(centre, orb.Point{}, tolerance):
		case core.Contains(centre), distanceTo(core, centre) <= strayMetres:
			others.add(centre)
		default:
			remote = append(remote, int32(i))
		}
	}
	extent, _ := others.extent()
	mirrors := mirrorsOf(extent)
	for _, i := range remote {
		centre := s.centres[i]
		isImage := func(reflect mirror) bool {
			return others.prefersImage(centre, reflect(centre)) && others.distance(reflect(centre)) <= minMirrorDistance
		}
		if slices.ContainsFunc(mirrors, isImage) {
			rows = append(rows, int(s.Rows[i]))
		}
	}
	// In a layer that spans continents, some correct places have an image by chance, as Perth has in China.
	if diagonal(core) > continentMetres && 2*len(rows) < len(remote) {
		return nil
	}
	return rows
}

// MisfitMessage describes a layer that does not lie where its CRS is in use.
func MisfitMessage(fit projection.Fit, srid int) string {
	if fit == projection.FitsSwapped {
		return fmt.Sprintf("x and y seem to be swapped: only then are most features in the area of use of EPSG:%d", srid)
	}
	return fmt.Sprintf("most features are far outside the area of use of EPSG:%d", srid)
}

// coreOf returns the box around some positions, without the outermost few on each side. It may continue beyond 180°.
func coreOf(positions []orb.Point, outermost int) orb.Bound {
	var sin, cos float64
	for _, p := range positions {
		sin += math.Sin(p.Lon() * math.Pi / 180)
		cos += math.Cos(p.Lon() * math.Pi / 180)
	}
	middle := math.Atan2(sin, cos) * 180 / math.Pi
	lons := make([]float64, len(positions))
	lats := make([]float64, len(positions))
	for i, p := range positions {
		lons[i] = middle + math.Remainder(p.Lon()-middle, 360)
		lats[i] = p.Lat()
	}
	slices.Sort(lons)
	slices.Sort(lats)
	low := outermost
	high := len(positions) - 1 - outermost
	return orb.Bound{Min: orb.Point{lons[low], lats[low]}, Max: orb.Point{lons[high], lats[high]}}
}

func (s *side) firstGarbledText() Evidence {
	var rows []int
	total := 0
	isAffected := make([]bool, len(s.Columns))
	for i, row := range s.Rows {
		if !slices.ContainsFunc(s.properties(int32(i)), mayBeGarbled) {
			continue
		}
		before := total
		record := s.values(int32(i))
		for _, column := range record.filled {
			if garbles(nil, record.values[column]) {
				total++
				isAffected[column] = true
			}
		}
		if total > before {
			rows = append(rows, int(row))
		}
	}
	if total == 0 {
		return Evidence{}
	}
	var names []string
	for column, p := range s.Columns {
		if isAffected[column] {
			names = append(names, p.Name)
		}
	}
	return Evidence{Code: model.SignGarbledText, Message: garbledMessage(total, names), Rows: slices.Values(rows)}
}
