package filediff

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// This file makes the old and the new version of a file take their geometry from the same CSV columns or JSON keys, in
// the same axis order. Detecting the geometry separately for each version could hide a change. For example, if an export
// swapped every pair of coordinates, the detected axis order would swap too, and the geometries would look unchanged.

// geometrySource names the CSV columns or JSON keys that hold the geometry: either x and y, or wkt.
type geometrySource struct{ x, y, wkt string }

func (g geometrySource) String() string {
	if g.wkt != "" {
		return fmt.Sprintf("%q", g.wkt)
	}
	return fmt.Sprintf("x %q and y %q", g.x, g.y)
}

func (g geometrySource) swapped() geometrySource { return geometrySource{x: g.y, y: g.x} }

// pairMember returns the name of the JSON array that holds both coordinates, such as "location" if g.x is "location.0".
// It returns "" if the coordinates are not in an array.
func (g geometrySource) pairMember() string {
	if !strings.HasSuffix(g.x, ".0") && !strings.HasSuffix(g.x, ".1") {
		return ""
	}
	return g.x[:len(g.x)-len(".0")]
}

// geometrySource returns the CSV columns or JSON keys from which s read its geometry. It returns the zero value if s was
// not read, or if its format has a fixed place for the geometry, as GeoJSON does.
func (s *side) geometrySource() geometrySource {
	if s.index == nil {
		return geometrySource{}
	}
	stated := s.source.Options
	detected := s.index.Detected()
	return geometrySource{cmp.Or(stated.X, detected["x"]), cmp.Or(stated.Y, detected["y"]), cmp.Or(stated.WKT, detected["wkt"])}
}

// readAlike makes both versions use the same geometrySource, and reads them again if necessary. It first tries the
// geometrySource of the other files in the folder, then the old version's, then the new version's. It warns if none fits
// both versions.
func (c *comparison) readAlike(ctx context.Context) {
	old := c.before.geometrySource()
	next := c.after.geometrySource()
	if inFolder := c.pairOrderInFolder(ctx, cmp.Or(next, old)); inFolder != (geometrySource{}) {
		if c.readBothFrom(ctx, inFolder) {
			return
		}
		if next == inFolder.swapped() {
			c.warn(fmt.Sprintf("its geometry is read from %s, but that of the files beside it from %s", next, inFolder))
		}
	}
	isComparable := old != geometrySource{} && next != geometrySource{} && c.before.source.Type == c.after.source.Type
	if !isComparable || old == next || c.readBothFrom(ctx, old) || c.readBothFrom(ctx, next) {
		return
	}
	c.warn(fmt.Sprintf("the old geometry is read from %s, and the new one from %s, because neither fits both versions", old, next))
	if next == old.swapped() && next.pairMember() != "" {
		c.file.readingSigns = append(c.file.readingSigns, datachange.Sign{
			Code: model.SignOutliers, Status: datachange.SignRaised,
			Message: fmt.Sprintf("the axes in %s are swapped, which puts the features beyond the poles", next.pairMember()),
		})
	}
}

// pairOrderInFolder finds the axis order for a small file whose coordinates are in an array, such as
// "location": [52.1, 4.3]. Such a file has too few points to tell whether the longitude comes first. `own` is the
// geometrySource detected for the file alone. The result is `own`, with its axes swapped if necessary to match the
// other files in the folder. The result is the zero value for any other kind of file, or if the folder gives no answer.
func (c *comparison) pairOrderInFolder(ctx context.Context, own geometrySource) geometrySource {
	isSmall := max(c.before.count(), c.after.count()) <= maxSmallFeatures
	if !isSmall || c.hasSeveral || own.pairMember() == "" || c.options.X != "" {
		return geometrySource{}
	}
	options := c.folderOptions(ctx, c.name())
	inFolder := geometrySource{x: options.X, y: options.Y}
	if inFolder != own && inFolder != own.swapped() {
		return geometrySource{}
	}
	return inFolder
}

// readBothFrom reads both versions of the file with their geometry taken from `source`. If either version would then
// have fewer features with a geometry, readBothFrom changes nothing and returns false.
func (c *comparison) readBothFrom(ctx context.Context, source geometrySource) bool {
	sides := slices.DeleteFunc([]*side{c.before, c.after}, func(s *side) bool {
		own := s.geometrySource()
		return own == geometrySource{} || own == source
	})
	var trials []*side
	fits := true
	for _, s := range sides {
		trial := s.rereadFrom(ctx, source)
		trials = append(trials, trial)
		fits = fits && trial.index != nil && trial.countLocated() >= s.countLocated()
	}
	for i, trial := range trials {
		if fits {
			*sides[i], *trial = *trial, *sides[i]
		}
		trial.close()
	}
	return fits
}

// rereadFrom reads the same table again into a new side, with the geometry taken from `source`. The caller must close
// the result.
func (s *side) rereadFrom(ctx context.Context, source geometrySource) *side {
	options := s.options
	options.X = source.x
	options.Y = source.y
	options.WKT = source.wkt
	again := &side{staged: s.staged, indexes: s.indexes, table: s.table}
	again.read(ctx, options)
	return again
}

func (s *side) countLocated() (count int) {
	for row := range s.index.Len() {
		if !s.index.Bound(row).IsEmpty() {
			count++
		}
	}
	return count
}

// isJSON reports whether the file exists and is read as plain JSON records, as opposed to GeoJSON or another format.
func (s *staged) isJSON(o Options) bool { return s.exists() && s.format(o) == fileformat.JSON }
