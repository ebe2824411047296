package compare

import (
	"bytes"
	"cmp"
	"hash/fnv"
	"slices"
	"strconv"
	"unicode"

	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
)

// sample keeps the features that change in one way. Of more than MaxDifferences, it keeps one on each spot of the map, so that
// every place where something changes shows it. It chooses the same ones each time.
type sample struct {
	count int // all that were added
	kept  []*sampled
}

type sampled struct {
	pairing.Difference
	spot mvt.Small
}

// add takes a feature into account.
func (s *sample) add(d pairing.Difference, spot mvt.Small) {
	s.count++
	s.kept = append(s.kept, &sampled{d, spot})
	if len(s.kept) >= 2*MaxDifferences {
		s.thin(MaxDifferences)
	}
}

// thin leaves out features if there are more than limit.
func (s *sample) thin(limit int) {
	if len(s.kept) <= limit {
		return
	}
	spots := make([]mvt.Small, len(s.kept))
	for i, one := range s.kept {
		spots[i] = one.spot
		spots[i].Key = uint64(i)
	}
	var chosen []*sampled
	for _, spot := range mvt.OnePerSpot(mvt.InMortonOrder(spots), limit) {
		chosen = append(chosen, s.kept[spot.Key])
	}
	s.kept = chosen
}

// share returns limit features at most. Small samples are returned whole, and the others get equal shares of the rest.
func share(limit int, samples ...*sample) (all []*sampled) {
	bySize := slices.SortedFunc(slices.Values(samples), func(a, b *sample) int { return cmp.Compare(len(a.kept), len(b.kept)) })
	for i, s := range bySize {
		s.thin(limit / (len(bySize) - i))
		limit -= len(s.kept)
	}
	for _, s := range samples {
		all = append(all, s.kept...)
	}
	return all
}

func spotOfDifference(d pairing.Difference, old, next pairing.Side) mvt.Small {
	if d.After < 0 {
		return spotOf(old.Table, d.Before)
	}
	return spotOf(next.Table, d.After)
}

// spotOf returns the place of a feature's first position, to about 4 cm. Features without a place are spread by their rows.
func spotOf(table pairing.Table, row int) mvt.Small {
	hash := fnv.New32a()
	_, _ = hash.Write(strconv.AppendInt(nil, int64(row), 10)) // never fails
	x, y := int64(hash.Sum32()), int64(0)
	if lon, lat, has := firstPosition(table.Geometry(row)); has {
		const around = 1 << 30
		x, y = int64((lon/360+0.5)*around), int64((lat/180+0.5)*around)
	}
	return mvt.Small{Hash: hash.Sum32(), Place: mvt.MortonCode(x, y)}
}

// firstPosition returns the first two numbers of a geometry.
func firstPosition(geometry []byte) (lon, lat float64, has bool) {
	at := bytes.IndexAny(geometry, "-0123456789")
	if at < 0 {
		return 0, 0, false
	}
	parts := bytes.FieldsFunc(geometry[at:min(len(geometry), at+100)], func(r rune) bool { return r == ',' || r == ']' || unicode.IsSpace(r) })
	if len(parts) < 2 {
		return 0, 0, false
	}
	lon, errLon := strconv.ParseFloat(string(parts[0]), 64)
	lat, errLat := strconv.ParseFloat(string(parts[1]), 64)
	return lon, lat, errLon == nil && errLat == nil
}
