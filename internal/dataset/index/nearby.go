package index

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// hilbertBits is the resolution of the Hilbert curve, in bits per axis.
const hilbertBits = 16

// ReadByLocation calls `emit` with each feature that passes the layer's filter, in CRS84. The features come in the order
// of a Hilbert curve, so consecutive ones lie close together. Features without a geometry come last. Call ReadByLocation
// inside Index.Guard, so that a disk error cannot crash the process.
func (x *Index) ReadByLocation(ctx context.Context, layer *model.Layer, emit func([]byte) error) error {
	v, err := x.view(layer, geo.Query{})
	if err != nil {
		return err
	}
	visible, err := x.Visible(layer)
	if err != nil {
		return fmt.Errorf("%w: the layer's filter cannot be read: %w", geo.ErrUnavailable, err)
	}
	keys := x.byLocation(visible)
	features := func(yield func(int) bool) {
		for _, key := range keys {
			if !yield(int(uint32(key))) {
				return
			}
		}
	}
	var buffer []byte
	for batch := range batches(features) {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if x.Revoked() {
			return fmt.Errorf("%w: its index was damaged or removed", geo.ErrUnavailable)
		}
		x.prefetchRecords(batch)
		for _, feature := range batch {
			buffer = v.append(buffer[:0], feature)
			if err := emit(buffer); err != nil {
				return err
			}
		}
	}
	return ctx.Err() // after a cancellation, the filter silently selects nothing
}

// byLocation returns a sorted list with one key for each visible feature. The upper 32 bits of a key are the feature's
// distance along the Hilbert curve, and the lower 32 bits are the feature's row number. The curve covers only the extent
// of the visible features, so that the order reveals nothing about hidden features.
func (x *Index) byLocation(visible func(feature int) bool) []uint64 {
	var keys []uint64
	extent := nowhere()
	for feature := range x.Len() {
		if visible(feature) {
			keys = append(keys, uint64(feature))
			extent = extent.union(x.entry(feature).box)
		}
	}
	for i, feature := range keys {
		place := uint32(math.MaxUint32)
		if b := x.entry(int(feature)).box; !b.empty() {
			column := gridCell((b.minX+b.maxX)/2, extent.minX, extent.maxX)
			row := gridCell((b.minY+b.maxY)/2, extent.minY, extent.maxY)
			place = min(hilbert(column, row), math.MaxUint32-1)
		}
		keys[i] |= uint64(place) << 32
	}
	slices.Sort(keys)
	return keys
}

// gridCell maps a coordinate between `least` and `greatest` to a row or column of the Hilbert curve's grid.
func gridCell(coordinate, least, greatest float64) uint32 {
	if greatest <= least {
		return 0
	}
	return uint32((coordinate - least) / (greatest - least) * (1<<hilbertBits - 1))
}

// hilbert returns the distance of a cell along the Hilbert curve.
func hilbert(column, row uint32) (distance uint32) {
	const last = 1<<hilbertBits - 1
	for half := uint32(1) << (hilbertBits - 1); half > 0; half >>= 1 {
		right := min(column&half, 1)
		upper := min(row&half, 1)
		distance += half * half * ((3 * right) ^ upper)
		if upper == 1 {
			continue
		}
		// In the two lower quadrants, the curve is mirrored along a diagonal, so mirror the cell too.
		if right == 1 {
			column = last - column
			row = last - row
		}
		column, row = row, column
	}
	return distance
}
