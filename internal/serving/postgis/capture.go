package postgis

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// captureQueue is the limiter's key for captures.
	captureQueue   = "captures"
	captureTimeout = "1h"
	// captureLockTimeout is short, so that other tables have their turn during a load.
	captureLockTimeout = "1s"
)

// errTableChanged counts as a lock: a load is at work, and the caller tries again soon.
var errTableChanged = fmt.Errorf("%w: the table was altered while it was read", registry.ErrLocked)

// Capture writes all rows of a table, with the columns that some layers need.
func (s *source) Capture(ctx context.Context, request capturefile.Request, to io.Writer) (result capturefile.Result, err error) {
	unavailable := s.borrow(ctx, captureQueue, func(conn *session) error {
		result, err = s.capture(ctx, conn, request, to)
		return nil // the limiter would pass one table's lock on to the whole queue
	})
	return result, cmp.Or(unavailable, err)
}

func (s *source) capture(ctx context.Context, conn *session, request capturefile.Request, to io.Writer) (capturefile.Result, error) {
	first := request.Layers[0]
	t, err := describe(ctx, conn, first.Table, s.tables.schemas)
	if err != nil {
		return capturefile.Result{}, s.captureError(ctx, err)
	}
	if t == nil {
		missing := geo.Finding{Field: "table", Code: geo.CodeTable, Message: fmt.Sprintf("found no table or view %q in the database", first.Table)}
		return capturefile.Result{Misfits: map[string][]geo.Finding{first.ID: {missing}}}, nil
	}
	layers := withKey(request.Layers, request.Key)
	if misfits := t.misfits(layers); len(misfits) > 0 {
		return capturefile.Result{Misfits: misfits}, nil
	}
	read := &captureRead{table: t, request: request, header: capturefile.Header{Version: capturefile.Version1, RowSecurity: t.rowSecurity}}
	if request.SkipUnconvertible {
		read.skipped, err = s.findUnconvertible(ctx, conn, t, layers)
		if err != nil {
			return capturefile.Result{}, err
		}
	}
	if err := read.chooseColumns(ctx, conn, layers); err != nil {
		return capturefile.Result{}, s.captureError(ctx, err)
	}
	rows, err := s.copyRows(ctx, conn, first.Table, read, to)
	return capturefile.Result{Header: read.header, Rows: rows, Definition: read.definition, Source: read.source}, err
}

// findUnconvertible returns the rows of each layer that a live table would serve without a geometry.
func (s *source) findUnconvertible(ctx context.Context, conn *session, t *table, layers []*model.Layer) ([]*unconvertible, error) {
	var found []*unconvertible
	for _, layer := range layers {
		x, err := s.newExclusion(ctx, conn, layer, t, geo.WGS84)
		if err != nil {
			return nil, err
		}
		if err := x.forgetChanged(ctx); err != nil {
			return nil, err
		}
		if err := x.searchTable(ctx); err != nil {
			return nil, err
		}
		x.save()
		found = append(found, s.unconvertibleOf(layer))
	}
	return found, nil
}

// withKey returns the layers with an id column in place of the primary key, so that a new key cannot change the ids.
func withKey(layers []*model.Layer, key string) []*model.Layer {
	keyed := make([]*model.Layer, len(layers))
	for i, layer := range layers {
		keyed[i] = new(*layer)
		if layer.IDColumn == "" {
			keyed[i].IDColumn = key
		}
	}
	return keyed
}

// misfits returns why the table does not fit some of the layers, by their ids.
func (t *table) misfits(layers []*model.Layer) map[string][]geo.Finding {
	misfits := map[string][]geo.Finding{}
	for _, layer := range layers {
		findings := slices.DeleteFunc(t.check(layer), func(f geo.Finding) bool { return f.Warning })
		for _, name := range capturefile.ViewOf(layer).Unlisted {
			if t.readable && t.column(name) == nil {
				findings = append(findings, geo.Finding{Code: geo.CodeProperty, Message: t.missing(name, layer.Table)})
			}
		}
		if len(findings) > 0 {
			misfits[layer.ID] = findings
		}
	}
	return misfits
}

// captureError converts the error of a statement. One that meets a table which is being replaced counts as a lock.
func (s *source) captureError(ctx context.Context, err error) error {
	if hasCode(err, codeUndefinedTable, codeUndefinedColumn) {
		return errTableChanged
	}
	if isUnconvertible(err) {
		return capturefile.ErrUnconvertible
	}
	if isBroken(err) {
		s.pool.Reset() // the other connections probably broke too
	}
	return failed(ctx, s.where, err)
}

// copyRows reads the table in one statement.
//
// TRUNCATE is not MVCC-safe: a snapshot from before it commits sees an empty table. So the transaction is READ COMMITTED,
// and takes its lock before the statement takes its snapshot. LOCK TABLE would need more privileges.
func (s *source) copyRows(ctx context.Context, conn *session, name string, read *captureRead, to io.Writer) (uint64, error) {
	defer conn.rollback(ctx)
	if err := conn.begin(ctx, timeouts{statement: captureTimeout, lock: captureLockTimeout}); err != nil {
		return 0, s.captureError(ctx, err)
	}
	if err := conn.exec(ctx, "SELECT FROM "+read.table.quoted+" LIMIT 0"); err != nil {
		return 0, s.captureError(ctx, err)
	}
	locked, err := describe(ctx, conn, name, s.tables.schemas)
	if err != nil {
		return 0, s.captureError(ctx, err)
	}
	if !read.table.sameShape(locked) {
		return 0, errTableChanged
	}
	read.source, err = sourceOf(ctx, conn, read.table)
	if err != nil {
		return 0, s.captureError(ctx, err)
	}
	read.definition, err = definitionOf(ctx, conn, read.table, read.request)
	if err != nil {
		return 0, s.captureError(ctx, err)
	}
	file, err := capturefile.NewWriter(to, read.header, read.request.MaxIndexBytes)
	if err != nil {
		return 0, err
	}
	statementCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	answer := conn.pg().ExecParams(statementCtx, read.sql(), read.parameters, nil, nil, []int16{binaryFormat})
	var rows uint64
	for answer.NextRow() {
		rows++
		if err := read.writeRow(file, answer.Values()); err != nil {
			cancel() // or closing would read all other rows
			_, _ = answer.Close()
			return 0, err
		}
	}
	if _, err := answer.Close(); err != nil {
		return 0, s.captureError(ctx, err)
	}
	return rows, file.Close()
}

// sameShape reports whether a later description, which may be nil, allows the same read.
func (t *table) sameShape(later *table) bool {
	return later != nil && later.quoted == t.quoted && later.rowSecurity == t.rowSecurity && slices.Equal(later.columns, t.columns)
}

// captureRead is the statement of a capture, and the way to write its rows.
type captureRead struct {
	table   *table
	request capturefile.Request
	header  capturefile.Header
	// `definition` and `source` are set once the table is locked.
	definition capturefile.Definition
	source     capturefile.Source
	// selected and writers have an entry for each column of the header. A geometry has no writer.
	selected []string
	writers  []func(out, raw []byte) []byte
	// order makes the rows unique.
	order  []string
	unique bool
	cell   []byte
	// skipped is nil, or has for each layer the rows whose geometry is left out. parameters has their ids.
	skipped    []*unconvertible
	parameters [][]byte
}

// chooseColumns adds the columns for layers that fit the table. They are in the table's order, whatever that of the layers.
func (r *captureRead) chooseColumns(ctx context.Context, q rowQuerier, layers []*model.Layer) error {
	t := r.table
	request := r.request
	types := map[string][]string{} // the property types of each column
	natural := slices.Clone(request.Optional)
	r.header.All = slices.ContainsFunc(layers, func(layer *model.Layer) bool { return len(layer.Properties) == 0 })
	explicitTimes := slices.ContainsFunc(layers, func(layer *model.Layer) bool { return layer.ExplicitTimes })
	for i, layer := range layers {
		p, err := t.newMapping(layer)
		if err != nil {
			return err
		}
		if request.Layers[i].IDColumn == "" {
			r.header.Key = p.id.name
		}
		r.addID(p)
		if request.IDProperties && !r.header.All {
			natural = append(natural, p.id.name)
		}
		var skipped *unconvertible
		if r.skipped != nil {
			skipped = r.skipped[i]
		}
		if err := r.addGeometry(ctx, q, p, skipped); err != nil {
			return err
		}
		for _, shown := range p.properties {
			types[shown.column.name] = append(types[shown.column.name], shown.declared)
		}
		natural = append(natural, capturefile.ViewOf(layer).Unlisted...)
	}
	for i := range t.columns {
		c := &t.columns[i]
		wanted := types[c.name]
		if c.natural() != "" && slices.Contains(natural, c.name) {
			wanted = append(wanted, c.natural())
		}
		slices.Sort(wanted)
		for _, propertyType := range wanted {
			stored := capturefile.Column{Name: c.name, Type: propertyType, Natural: propertyType == c.natural()}
			if c.hasType("bpchar") && propertyType != "json" { // JSON keeps the padding
				stored.Padded = true
				r.header.Version = capturefile.Version2
			}
			f := c.form(propertyType)
			if explicitTimes && c.lacksZone(propertyType) { // each layer adds its own timeZone when it reads the capture
				f = f.withoutZone()
			}
			r.add(stored, c, f)
		}
	}
	return nil
}

func (r *captureRead) add(stored capturefile.Column, c *column, f form) {
	if slices.Contains(r.header.Columns, stored) {
		return
	}
	r.header.Columns = append(r.header.Columns, stored)
	r.selected = append(r.selected, f.before+c.quoted+f.after)
	r.writers = append(r.writers, f.write)
	if !r.unique {
		r.order = append(r.order, c.sortable())
	}
}

func (r *captureRead) addID(p *mapping) {
	stored := capturefile.Column{Name: p.id.name, Type: capturefile.TypeID}
	if p.id.hasType("uuid") {
		stored.UUID = true
		r.header.Version = capturefile.Version2
	}
	r.add(stored, p.id, p.idForm)
	r.unique = r.unique || p.key() != ""
}

func (r *captureRead) addGeometry(ctx context.Context, q rowQuerier, p *mapping, skipped *unconvertible) error {
	stored := capturefile.Column{Name: p.geometry.name, Type: capturefile.TypeGeometry, LayerSRID: p.srid, SRID: geo.WGS84}
	if slices.Contains(r.header.Columns, stored) {
		return nil
	}
	found, err := p.lookForSystems(ctx, q) // not from the cache, which may be older than the load
	if err != nil {
		return err
	}
	p.systems.Store(&found)
	p.wraps.Store(int32(found.wraps))
	shape := p.shape()
	if p.srid != geo.WGS84 || p.isMixed() {
		shape = p.converted(geo.WGS84)
	}
	leftOut := ""
	if skipped != nil {
		r.parameters = append(r.parameters, []byte(skipped.ids))
		listed := fmt.Sprintf("%s%s IN (SELECT pg_catalog.unnest($%d::pg_catalog.text[]))", p.quoted(p.id), asText, len(r.parameters))
		leftOut = p.outside(skipped.domain) + " OR " + listed
	}
	r.addShape(stored, shape, leftOut)
	if p.srid != geo.WGS84 && !r.request.OmitStorageGeometry {
		r.header.Version = capturefile.Version2
		stored.Type = capturefile.TypeStorageGeometry
		stored.SRID = p.srid
		r.addShape(stored, p.searched(), leftOut)
	}
	if p.mayHaveEmptyPoints() {
		r.header.Version = capturefile.Version2 // the import of version 1 drops such a geometry altogether
	}
	if !r.unique {
		r.order = append(r.order, p.function("ST_AsEWKB")+"("+p.geometry.quoted+r.table.geometryCast+")")
	}
	return nil
}

// addShape adds a geometry column. leftOut is the condition for rows that get no geometry, or "".
func (r *captureRead) addShape(stored capturefile.Column, shape, leftOut string) {
	if leftOut != "" {
		shape = "CASE WHEN " + leftOut + " THEN NULL ELSE " + shape + " END"
	}
	r.header.Columns = append(r.header.Columns, stored)
	r.selected = append(r.selected, shape)
	r.writers = append(r.writers, nil)
}

// mayHaveEmptyPoints reports whether the column's type allows geometries with an empty point as a member.
func (p *mapping) mayHaveEmptyPoints() bool {
	return slices.Contains([]string{"Geometry", "GeometryCollection", "MultiPoint"}, p.geometry.geometry)
}

func (r *captureRead) sql() string {
	const maxExpressions = 1664 // PostgreSQL's limit for those that are selected or sorted by
	order := strings.Join(r.order, ", ")
	if len(r.selected)+len(r.order) > maxExpressions {
		order = "ROW(" + order + ")"
	}
	return "SELECT " + strings.Join(r.selected, ", ") + " FROM " + r.table.quoted + " AS t ORDER BY " + order
}

func (r *captureRead) writeRow(file *capturefile.Writer, row [][]byte) error {
	for i, value := range row {
		if value != nil && r.writers[i] != nil {
			r.cell = r.writers[i](r.cell[:0], value)
			value = r.cell
		}
		if len(value) > 0 && r.header.Columns[i].Type == "json" {
			value = compactJSON(value)
		}
		if err := file.Cell(value); err != nil {
			return err
		}
	}
	return nil
}

// compactJSON returns a JSON value as an index needs it: in UTF-8, and without space between its tokens.
func compactJSON(value []byte) []byte {
	if !utf8.Valid(value) {
		value = bytes.ToValidUTF8(value, []byte(string(utf8.RuneError)))
	}
	var compact bytes.Buffer
	if json.Compact(&compact, value) != nil {
		return nil
	}
	return compact.Bytes()
}
