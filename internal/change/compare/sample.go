package compare

import (
	"bytes"
	"cmp"
	"context"
	"hash/fnv"
	"slices"
	"sort"
	"strconv"
	"unicode"

	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
)

// maxLargest is how many of the largest changes a sample keeps, wherever they are.
const maxLargest = 100

// sample keeps the features that change in one way. Of more than maxDifferences, it keeps the largest changes, and one
// feature on each spot of the map, so that every place where something changes shows it. It chooses the same ones each time.
type sample struct {
	count   int // all that were added
	largest ranking
	kept    []*sampled // the others
}

type sampled struct {
	pairing.Difference
	placement
}

// placement is where a feature is on the map, and in the order of the changes.
type placement struct {
	spot mvt.Small
	size float64
	// flagged means that the feature raises a sign.
	flagged bool
}

// bySize orders flagged features first, and then the largest changes.
func bySize(a, b *sampled) int {
	switch {
	case a.flagged == b.flagged:
		return cmp.Compare(b.size, a.size)
	case a.flagged:
		return -1
	}
	return 1
}

// sizeOf returns a number by which changes are ordered. Moves and reshapes of a metre or more come first, by their
// distance. Lost geometries, removed and added features and other values follow, and rounding is last.
func sizeOf(ctx context.Context, result *pairing.Result, d pairing.Difference) float64 {
	const (
		lost    = 0.9
		removed = 0.8
		added   = 0.7
		edited  = 0.6
		slight  = 0.1
	)
	switch {
	case d.After < 0:
		return removed
	case d.Before < 0:
		return added
	}
	size := 0.0
	if len(d.Columns) > 0 {
		size = edited - slight/float64(len(d.Columns))
	}
	if !d.Moved {
		return size
	}
	change := result.GeometryChangeOf(ctx, d)
	switch change.Kind {
	case pairing.GeometryLost, pairing.GeometryGained:
		return lost
	case pairing.Shift, pairing.Reshape:
		if change.Size >= 1 {
			return change.Size
		}
		return max(size, slight*change.Size)
	case pairing.Rounding:
		return size
	default:
		return edited
	}
}

// ranking keeps the first features in the order of bySize. Of equal ones, it keeps the earlier.
type ranking struct {
	limit int
	first []*sampled
}

// add returns the feature that has no room any more, or nil.
func (r *ranking) add(one *sampled) (displaced *sampled) {
	at := sort.Search(len(r.first), func(i int) bool { return bySize(one, r.first[i]) < 0 })
	r.first = slices.Insert(r.first, at, one)
	if len(r.first) <= r.limit {
		return nil
	}
	displaced = r.first[r.limit]
	r.first = r.first[:r.limit]
	return displaced
}

// add takes a feature into account.
func (s *sample) add(d pairing.Difference, at placement) {
	s.count++
	one := &sampled{Difference: d, placement: at}
	if at.flagged || at.size >= 1 { // only moves differ much in size
		s.largest.limit = maxLargest
		one = s.largest.add(one)
	}
	if one != nil {
		s.kept = append(s.kept, one)
	}
	if len(s.kept) >= 2*maxDifferences {
		s.thin(maxDifferences)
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

// share returns limit features at most, the largest changes first. Small samples are returned whole, and the others get
// equal shares of the rest.
func share(limit int, samples ...*sample) (all []*sampled) {
	for _, s := range samples {
		all = append(all, s.largest.first...)
	}
	limit -= len(all)
	byCount := slices.SortedFunc(slices.Values(samples), func(a, b *sample) int { return cmp.Compare(len(a.kept), len(b.kept)) })
	for i, s := range byCount {
		s.thin(limit / (len(byCount) - i))
		limit -= len(s.kept)
	}
	for _, s := range samples {
		all = append(all, s.kept...)
	}
	slices.SortStableFunc(all, bySize)
	return all
}

func spotOfDifference(ctx context.Context, result *pairing.Result, d pairing.Difference, old, next pairing.Side) placement {
	at := placement{size: sizeOf(ctx, result, d)}
	if d.After < 0 {
		at.spot = spotOf(old.Table, d.Before)
	} else {
		at.spot = spotOf(next.Table, d.After)
	}
	return at
}

// spotOf returns the place of a feature's first position, to about 4 cm. Features without a place are spread by their rows.
func spotOf(table pairing.Table, row int) mvt.Small {
	hash := fnv.New32a()
	_, _ = hash.Write(strconv.AppendInt(nil, int64(row), 10)) // never fails
	x := int64(hash.Sum32())
	y := int64(0)
	if lon, lat, has := firstPosition(table.Geometry(row)); has {
		const around = 1 << 30
		x = int64((lon/360 + 0.5) * around)
		y = int64((lat/180 + 0.5) * around)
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
