package postgis

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model"
)

// notConvertible is the reason that is shown for a geometry that the database cannot convert.
const notConvertible = "the database cannot convert it: it lies outside the area of its CRS, or a coordinate is not a number"

// isUnconvertible reports whether a statement failed because of a geometry. If the database does not know a reference
// system, no single row is the cause.
func isUnconvertible(err error) bool {
	answer, ok := errors.AsType[*pgconn.PgError](err)
	return ok && answer.Code == codeInternal && !strings.Contains(answer.Message, "spatial_ref_sys")
}

// searchBatch is the number of rows that are searched together.
const searchBatch = 10_000

// unconvertible describes the rows of a layer whose geometries statements leave out, because one of them would fail the
// whole statement. It is immutable.
type unconvertible struct {
	// domain is that of the layer's CRS. No row outside it can be converted.
	domain geo.BBox
	// hashes has the other such rows: a hash of each one's geometry, by its id.
	hashes map[string]string
	// ids has the keys of hashes as an SQL array.
	ids string
}

// unconvertibleKey is equal for the layers that share an unconvertible.
type unconvertibleKey struct {
	table, geometry, id string
	srid                int
}

func unconvertibleKeyOf(layer *model.Layer) unconvertibleKey {
	return unconvertibleKey{layer.Table, layer.GeometryColumn, layer.IDColumn, layer.SRID}
}

// unconvertibleOf returns nil as long as no statement of the layer has failed.
func (s *source) unconvertibleOf(layer *model.Layer) *unconvertible {
	stored, _ := s.unconvertible.Load(unconvertibleKeyOf(layer))
	known, _ := stored.(*unconvertible)
	return known
}

// updateUnconvertible stores a domain, and lets change edit a copy of the hashes.
func (s *source) updateUnconvertible(layer *model.Layer, domain geo.BBox, change func(hashes map[string]string)) {
	s.updating.Lock()
	defer s.updating.Unlock()
	next := &unconvertible{domain: domain, hashes: map[string]string{}}
	if known := s.unconvertibleOf(layer); known != nil {
		maps.Copy(next.hashes, known.hashes)
	}
	change(next.hashes)
	next.ids = arrayOf(slices.Collect(maps.Keys(next.hashes)))
	s.unconvertible.Store(unconvertibleKeyOf(layer), next)
}

// excluded returns the condition that a row's geometry is known not to be convertible, or nil if no such row is known.
func (s *source) excluded(layer *model.Layer, p *mapping) func(*statement) {
	known := s.unconvertibleOf(layer)
	if known == nil {
		return nil
	}
	return func(st *statement) {
		st.add("(", p.outside(known.domain))
		if len(known.hashes) > 0 {
			st.add(" OR (", p.quoted(p.id), asText, " IN (SELECT pg_catalog.unnest(")
			st.bind(known.ids, "::pg_catalog.text[]))) IS TRUE")
		}
		st.add(")")
	}
}

// arrayOf writes texts as an array in PostgreSQL's syntax.
func arrayOf(texts []string) string {
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	quoted := make([]string, len(texts))
	for i, text := range texts {
		quoted[i] = `"` + escape.Replace(text) + `"`
	}
	return "{" + strings.Join(quoted, ",") + "}"
}

// exclude finds the rows whose geometry the database cannot convert to another CRS, and records them so that later
// queries can skip them. It normally searches only the rows of the requested page. It searches the whole table in three
// cases:
//   - The query has a bbox or another spatial filter, for which the database may convert any row's geometry.
//   - The page is sorted, so its rows can be anywhere in the table.
//   - The query is a download.
func (s *source) exclude(ctx context.Context, layer *model.Layer, q geo.Query, emitted int) error {
	return s.withConnection(ctx, layer, func(conn *session, t *table) error {
		x, err := s.newExclusion(ctx, conn, layer, t, q.CRS.EPSG())
		if err != nil {
			return err
		}
		defer x.save() // also after a timeout, so that the next request continues the search
		foreign, compares := x.mapping.foreignAreas(q.Where)
		if compares {
			x.systems = append(x.systems, foreign)
		}
		if q.BBox != nil && q.BBox.EPSG() != x.mapping.srid {
			if _, inDegrees := projection.Boxes(*q.BBox, geo.WGS84); !inDegrees { // see foreignBox
				x.systems = append(x.systems, q.BBox.EPSG())
			}
		}
		if q.BBox != nil || compares || len(q.Sort) > 0 || q.Limit == geo.NoLimit {
			x.systems = append(x.systems, geo.WGS84)
			return x.searchTable(ctx)
		}
		q.Offset += emitted
		q.Limit -= emitted - 1
		ids, err := x.ids(ctx, q)
		if err != nil {
			return err
		}
		return x.searchRows(ctx, ids)
	})
}

// exclusion is one search for rows whose geometry cannot be converted.
type exclusion struct {
	source  *source
	conn    *session
	layer   *model.Layer
	mapping *mapping
	systems []int // reference systems into which geometries are converted
	domain  geo.BBox
	found   map[string]string // as unconvertible.hashes
}

func (s *source) newExclusion(ctx context.Context, conn *session, layer *model.Layer, t *table, srid int) (*exclusion, error) {
	p, err := t.mappingFor(layer)
	if err != nil {
		return nil, err
	}
	if err := s.tables.systemsOf(ctx, conn, p); err != nil {
		return nil, s.classify(ctx, err)
	}
	x := &exclusion{source: s, conn: conn, layer: layer, mapping: p, systems: []int{srid}, found: map[string]string{}}
	if known := s.unconvertibleOf(layer); known != nil {
		x.domain = known.domain
		return x, nil
	}
	x.domain, err = s.findDomain(ctx, conn, p)
	if err == nil {
		x.save()
	}
	return x, err
}

func (x *exclusion) save() {
	x.source.updateUnconvertible(x.layer, x.domain, func(hashes map[string]string) { maps.Copy(hashes, x.found) })
}

// ids returns the ids of a page's rows.
func (x *exclusion) ids(ctx context.Context, q geo.Query) ([]string, error) {
	c, err := x.source.conditions(ctx, x.conn, x.layer, x.mapping, q, false)
	if err != nil || c.none {
		return nil, err
	}
	p := x.mapping
	st := newStatement()
	st.add("SELECT ", p.quoted(p.id), asText)
	p.addFrom(st)
	c.where(st)
	c.within(st)
	st.add(" ORDER BY ", p.quoted(p.id), " LIMIT ")
	st.bind(int64(q.Limit), "::int8")
	st.add(" OFFSET ")
	st.bind(int64(q.Offset), "::int8")
	var ids []string
	err = x.eachRow(ctx, st, func(row [][]byte) { ids = append(ids, string(row[0])) })
	return ids, err
}

// eachRow runs a statement whose columns are texts. It skips rows without an id.
func (x *exclusion) eachRow(ctx context.Context, st *statement, visit func(row [][]byte)) error {
	st.fresh = true
	answer, err := x.conn.run(ctx, st)
	if err != nil {
		return failed(ctx, x.source.where, err)
	}
	for answer.NextRow() {
		if row := answer.Values(); row[0] != nil {
			visit(row)
		}
	}
	if err := answer.Close(); err != nil {
		return failed(ctx, x.source.where, err)
	}
	return nil
}

// among adds the rows that have these ids, or all rows for nil.
func (x *exclusion) among(st *statement, ids []string) {
	p := x.mapping
	p.addFrom(st)
	st.add(" WHERE ", p.quoted(p.geometry), " IS NOT NULL")
	if ids != nil {
		st.add(" AND ", p.quoted(p.id), " = ANY(")
		st.bind(arrayOf(ids), "::"+p.id.cast+"[])")
	}
}

func (x *exclusion) searchTable(ctx context.Context) error {
	if err := x.noteOutside(ctx, nil); err != nil {
		return err
	}
	if err := x.convert(ctx, nil); !isUnconvertible(err) {
		return err
	}
	for page := (geo.Query{Limit: searchBatch}); ; page.Offset += searchBatch {
		ids, err := x.ids(ctx, page)
		if err != nil || len(ids) == 0 {
			return err
		}
		if err := x.searchRows(ctx, ids); err != nil {
			return err
		}
	}
}

func (x *exclusion) searchRows(ctx context.Context, ids []string) error {
	if known := x.source.unconvertibleOf(x.layer); known != nil {
		ids = slices.DeleteFunc(ids, func(id string) bool { return known.hashes[id] != "" })
	}
	if len(ids) == 0 {
		return nil
	}
	if err := x.noteOutside(ctx, ids); err != nil {
		return err
	}
	return x.bisect(ctx, ids)
}

// noteOutside records the rows outside the domain as damaged, so that probes report them.
func (x *exclusion) noteOutside(ctx context.Context, ids []string) error {
	p := x.mapping
	st := newStatement()
	st.add("SELECT ", p.quoted(p.id), asText)
	x.among(st, ids)
	st.add(" AND ", p.outside(x.domain), " LIMIT ", strconv.Itoa(sampleRows))
	return x.eachRow(ctx, st, func(row [][]byte) { x.note(string(row[0])) })
}

func (x *exclusion) note(id string) {
	x.source.damaged.Note(x.source.config.Logger, x.layer, id, notConvertible)
}

// convert tries to convert the geometries of some rows, or of all for nil, except those outside the domain.
func (x *exclusion) convert(ctx context.Context, ids []string) error {
	p := x.mapping
	st := newStatement()
	st.without = func(st *statement) { st.add(p.outside(x.domain)) }
	st.add("SELECT count(*)")
	for _, srid := range x.systems {
		st.add(" + count(")
		p.transformed(st, srid)
		st.add(")")
	}
	st.results = p.formats[:1]
	x.among(st, ids)
	_, err := x.source.count(ctx, x.conn, st)
	return err
}

// bisect tries to convert the geometries of all these rows at once. If that fails, it tries each half, down to the single
// rows that fail.
func (x *exclusion) bisect(ctx context.Context, ids []string) error {
	if err := x.convert(ctx, ids); !isUnconvertible(err) {
		return err
	}
	if len(ids) == 1 {
		x.note(ids[0])
		hashes, err := x.hashes(ctx, ids)
		maps.Copy(x.found, hashes)
		return err
	}
	if err := x.bisect(ctx, ids[:len(ids)/2]); err != nil {
		return err
	}
	return x.bisect(ctx, ids[len(ids)/2:])
}

// hashes returns a hash of the geometries of some rows, by id. Rows that are gone or have no geometry are missing.
func (x *exclusion) hashes(ctx context.Context, ids []string) (map[string]string, error) {
	p := x.mapping
	st := newStatement()
	st.add("SELECT ", p.quoted(p.id), asText, ", sum(pg_catalog.hashtext(", p.quoted(p.geometry), asText, "))", asText)
	x.among(st, ids)
	st.add(" GROUP BY 1")
	hashes := map[string]string{}
	err := x.eachRow(ctx, st, func(row [][]byte) { hashes[string(row[0])] = string(row[1]) })
	return hashes, err
}
