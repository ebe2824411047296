package postgis

import (
	"context"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
)

// CaptureDifferences looks for rows that a capture would serve differently, among those that a filter selects.
func (s *source) CaptureDifferences(ctx context.Context, layer *model.Layer, where *cql.Filter) (capturefile.Differences, error) {
	var found capturefile.Differences
	p, err := s.backgroundMapping(ctx, layer)
	if err != nil {
		return found, err
	}
	err = s.inBackground(ctx, func(conn *session) error {
		if err := s.tables.systemsOf(ctx, conn, p); err != nil {
			return err
		}
		counts, err := s.aggregate(ctx, conn, p, where, p.selectIrregularRows)
		if err != nil {
			return err
		}
		found = capturefile.Differences{NullIDs: counts[0] > 0, Empty: counts[1] > 0, Curves: counts[2] > 0}
		if p.key() == "" {
			counts, err = s.aggregate(ctx, conn, p, where, func(s *statement, c *conditions) { p.selectRepeatedIDs(s, c, layer.VisibleIDs) })
			if err != nil {
				return err
			}
			found.RepeatedIDs = counts[0] > 0
		}
		counts, err = s.aggregate(ctx, conn, p, where, p.selectMisplaced)
		if isUnconvertible(err) {
			found.Misplaced = true
			return nil
		}
		found.Misplaced = err == nil && counts[0] > 0
		return err
	})
	return found, err
}

// selectIrregularRows counts the null ids, the empty geometries, and the curves.
func (p *mapping) selectIrregularRows(s *statement, c *conditions) {
	s.add("SELECT count(*) - count(", p.quoted(p.id), ")")
	for _, test := range []string{"ST_IsEmpty", "ST_HasArc"} {
		s.add(", count(*) FILTER (WHERE ", p.function(test), "(", p.shape(), "))")
	}
	p.addFrom(s)
	c.where(s)
}

// selectRepeatedIDs counts the ids that a selected row shares with another. Without visibleIDs, that may be a hidden one.
func (p *mapping) selectRepeatedIDs(s *statement, c *conditions, visibleIDs bool) {
	selected := "1"
	if visibleIDs {
		selected = "2"
	}
	s.add("SELECT count(*) FROM (SELECT")
	p.addFrom(s)
	s.add(" WHERE ", p.quoted(p.id), " IS NOT NULL GROUP BY ", p.quoted(p.id), asText, byCodePoint)
	s.add(" HAVING count(*) > 1 AND count(*) FILTER (")
	c.whereWith(s, func(s *statement) { s.add("true") })
	s.add(") >= ", selected, ") g")
}

// selectMisplaced counts the geometries that are no longitudes and latitudes in WGS 84. It fails if one cannot be converted.
func (p *mapping) selectMisplaced(s *statement, c *conditions) {
	shape := p.shape()
	if p.srid != geo.WGS84 || p.isMixed() {
		shape = p.converted(geo.WGS84)
	}
	s.add("SELECT count(*) FROM (SELECT ", p.function("Box3D"), "(", shape, ") AS b")
	p.addFrom(s)
	c.where(s)
	s.add(" OFFSET 0) s WHERE NOT (", p.table.mayBeDegrees("b"), ")")
}

// mayBeDegrees returns SQL for geo.BBox.MayBeDegrees of a box.
func (t *table) mayBeDegrees(box string) string {
	side := func(name string) string { return t.functions + name + "(" + box + ")" }
	west := side("ST_XMin")
	east := side("ST_XMax")
	farthest := strconv.Itoa(180 + 360*geo.MaxWraps)
	return side("ST_YMin") + " >= -90 AND " + side("ST_YMax") + " <= 90 AND (" + west + " >= -360 AND " + east + " <= 360 OR " +
		east + " - " + west + " <= 360 AND " + west + " >= -" + farthest + " AND " + east + " <= " + farthest + ")"
}
