package filediff

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// coordinateMembers returns the members of JSON records that have nothing but the coordinates, in both versions. They are
// compared as the geometry. As values, they would turn each rounded position into a changed feature.
func (c *comparison) coordinateMembers() []string {
	if len(c.options.Columns) > 0 {
		return nil
	}
	members := c.before.coordinateMembers()
	isReadAlike := c.before.geometrySource() == c.after.geometrySource()
	if !isReadAlike || !slices.Equal(members, c.after.coordinateMembers()) {
		return nil
	}
	return members
}

func (s *side) coordinateMembers() []string {
	if s.index == nil || s.source.Type != fileformat.JSON || len(s.index.Defective(reader.UnreadablePosition)) > 0 {
		return nil
	}
	source := s.geometrySource()
	x := source.x
	y := source.y
	if x == "" {
		return nil
	}
	if _, isColumn := s.column(x); isColumn {
		return []string{x, y}
	}
	parent, rest, _ := strings.Cut(x, ".")
	if !strings.HasPrefix(y, parent+".") || strings.Contains(rest, ".") {
		return nil
	}
	for row := range s.index.Len() {
		value := rawjson.Member(s.index.Properties(row), parent)
		isPosition := countParts(value) == 2 && !rawjson.IsNull(s.index.Geometry(row))
		if !isPosition && !rawjson.IsNull(value) { // such as a position with an address
			return nil
		}
	}
	return []string{parent}
}

// countParts returns the number of members of an object, or of elements of an array.
func countParts(value []byte) (count int) {
	for range rawjson.Members(value) {
		count++
	}
	for range rawjson.Elements(value) {
		count++
	}
	return count
}
