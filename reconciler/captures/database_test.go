package captures_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/klauspost/compress/zstd"

	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// row is a place. Filtered layers hide the secret ones.
type row struct {
	id     int
	secret bool
	// moves and edits count how often its geometry and its name have changed.
	moves, edits int
	// phone puts a phone number into the row's name.
	phone bool
	// noArea makes the row's column "area" null.
	noArea bool
}

// places returns rows with the ids 1 to count, of which every tenth is secret.
func places(count int) (rows []row) {
	for id := 1; id <= count; id++ {
		rows = append(rows, row{id: id, secret: id%10 == 0})
	}
	return rows
}

// visible returns a copy of the rows that a layer shows.
func visible(rows []row, filtered bool) []row {
	return slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return filtered && r.secret })
}

func idsOf(rows []row) map[int]bool {
	ids := make(map[int]bool, len(rows))
	for _, r := range rows {
		ids[r.id] = true
	}
	return ids
}

// tableRead identifies one read of a table, and the layer for which it was made. The reads of each table are numbered from 1.
type tableRead struct {
	layer  *model.Layer
	number int
}

// database is a fake driver with one source, whose tables are in memory. The table "v" is a view of all rows of table "a".
type database struct {
	registry.Source // readers never reach it

	mu     sync.Mutex
	tables map[string][]row
	// err fails every read.
	err error
	// emptyReads is the number of coming reads that find no rows, as they do behind a foreign table that is being reloaded.
	emptyReads int
	// rowSecurity says whether row-level security applies to reads.
	rowSecurity bool
	// definition stands for the SQL of a view.
	definition string
	// effects is a string that stands for the row-level security policies. lockedBelow simulates a lock on a view's
	// underlying table, which keeps the driver from getting the view's SQL.
	effects     string
	lockedBelow bool
	// materialized, if not empty, makes "v" a materialized view. Reads report the value in
	// capturefile.Source.Materialized, so changing the value simulates a REFRESH.
	materialized string
	// recompress compresses the same rows to different bytes, as another version of the compression library would.
	recompress bool
	// hasOwner adds the column "owner" to all tables.
	hasOwner bool
	// survey is the value of the column "survey" in every row, and surveys has that of each capture file, by its hash.
	survey  int
	surveys map[string]int
	// version2 makes reads follow the request, as this build's driver does. Otherwise they are those of 0.7.0.
	version2 bool
	// format is that of the release whose driver responds.
	format uint32
	reads  map[string]int
	// files maps the hash of each capture file that was written to its rows.
	files map[string][]row
	// readsByFile maps the hash of a capture file's uncompressed bytes to the table reads that produced the file.
	// `uncompressed` maps the hash of the compressed file to the hash of its uncompressed bytes.
	readsByFile  map[[sha256.Size]byte][]tableRead
	uncompressed map[string][sha256.Size]byte
	// lastRequest is the request of the latest read.
	lastRequest capturefile.Request
	// onRead is told of each read, and may be nil.
	onRead func(layer *model.Layer)
}

func newDatabase() *database {
	return &database{
		tables: map[string][]row{"a": places(100), "b": places(100), "v": places(100)}, reads: map[string]int{},
		files: map[string][]row{}, readsByFile: map[[sha256.Size]byte][]tableRead{},
		uncompressed: map[string][sha256.Size]byte{}, surveys: map[string]int{},
	}
}

func (d *database) Open(context.Context, registry.Spec) (registry.Source, error) { return d, nil }
func (d *database) Close() error                                                 { return nil }

func (d *database) locked(do func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	do()
}

func (d *database) load(table string, rows []row) {
	d.locked(func() {
		d.tables[table] = rows
		d.tables["v"] = d.tables["a"]
	})
}

func (d *database) fail(err error) { d.locked(func() { d.err = err }) }

func (d *database) rows(table string) (rows []row) {
	d.locked(func() { rows = slices.Clone(d.tables[table]) })
	return rows
}

func (d *database) readsOf(table string) (count int) {
	d.locked(func() { count = d.reads[table] })
	return count
}

func (d *database) file(hash string) (rows []row) {
	d.locked(func() { rows = d.files[hash] })
	return rows
}

func (d *database) surveyOf(hash string) (survey int) {
	d.locked(func() { survey = d.surveys[hash] })
	return survey
}

// resurvey changes the column "survey" in every row.
func (d *database) resurvey() { d.locked(func() { d.survey++ }) }

// gave reports whether `condition` is true for any of the table reads that produced the capture file with the given hash.
func (d *database) gave(hash string, condition func(tableRead) bool) (found bool) {
	d.locked(func() { found = slices.ContainsFunc(d.readsByFile[d.uncompressed[hash]], condition) })
	return found
}

func (d *database) Capture(_ context.Context, request capturefile.Request, to io.Writer) (capturefile.Result, error) {
	layer := request.Layers[0]
	if d.onRead != nil {
		d.onRead(layer)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.reads[layer.Table]++
	d.lastRequest = request
	rows, exists := d.tables[layer.Table]
	switch {
	case d.err != nil:
		return capturefile.Result{}, d.err
	case !exists:
		return capturefile.Result{Misfits: map[string][]geo.Finding{layer.ID: {{Message: "found no table"}}}}, nil
	}
	if d.emptyReads > 0 {
		d.emptyReads--
		rows = nil
	}
	header := capturefile.Header{Version: capturefile.Version1, Key: "id", RowSecurity: d.rowSecurity, Columns: []capturefile.Column{
		{Name: "id", Type: capturefile.TypeID},
		{Name: "geom", Type: capturefile.TypeGeometry, LayerSRID: layer.SRID, SRID: geo.WGS84},
		{Name: "name", Type: "string", Natural: true},
		{Name: "secret", Type: "boolean", Natural: true},
	}}
	header.All = len(layer.Properties) == 0
	if d.hasOwner {
		header.Columns = append(header.Columns, capturefile.Column{Name: "owner", Type: "string", Natural: true})
	}
	header.Columns = append(header.Columns, requestedColumns(request)...)
	if d.version2 && d.format >= format.StorageGeometries && !request.OmitStorageGeometry {
		header.Version = capturefile.Version2
		header.Columns = append(header.Columns, capturefile.Column{
			Name: "geom", Type: capturefile.TypeStorageGeometry, LayerSRID: layer.SRID, SRID: layer.SRID,
		})
	}
	if d.format < format.Erasures {
		request.MaxIndexBytes = 0
	}
	var written bytes.Buffer
	if err := d.writeRows(&written, header, request, rows); err != nil {
		return capturefile.Result{}, err
	}
	file, raw, err := d.compress(written.Bytes())
	if err != nil {
		return capturefile.Result{}, err
	}
	if _, err := to.Write(file); err != nil {
		return capturefile.Result{}, err
	}
	hash := fmt.Sprintf("%x", sha256.Sum256(file))
	d.files[hash] = slices.Clone(rows)
	d.surveys[hash] = d.survey
	content := sha256.Sum256(raw)
	d.uncompressed[hash] = content
	d.readsByFile[content] = append(d.readsByFile[content], tableRead{layer: layer, number: d.reads[layer.Table]})
	result := capturefile.Result{Header: header, Rows: uint64(len(rows)), Source: d.sourceOf(layer.Table)}
	result.Definition, err = d.definitionFor(request)
	if d.format < format.DefinitionEffects {
		result.Source = capturefile.Source{}
		result.Definition = capturefile.Definition{SQL: result.Definition.SQL}
	}
	return result, err
}

// requestedColumns returns the columns that a capture has only if a layer needs them. "area" has the type that the layer
// declares, as if the load had changed it. "status" repeats "secret" in words.
func requestedColumns(request capturefile.Request) (columns []capturefile.Column) {
	view := capturefile.ViewOf(request.Layers[0])
	for _, c := range view.Properties {
		if c.Name == "area" {
			c.Natural = true
			columns = append(columns, c)
		}
	}
	if request.IDProperties && len(view.Properties) > 0 {
		columns = append(columns, capturefile.Column{Name: "id", Type: "integer", Natural: true})
	}
	hasSurvey := func(layer *model.Layer) bool { return slices.Contains(model.PropertyNames(layer.Properties), "survey") }
	if slices.ContainsFunc(request.Layers, hasSurvey) {
		columns = append(columns, capturefile.Column{Name: "survey", Type: "integer", Natural: true})
	}
	if slices.Contains(view.Unlisted, "status") || slices.Contains(request.Optional, "status") {
		columns = append(columns, capturefile.Column{Name: "status", Type: "string", Natural: true})
	}
	return columns
}

// cell returns a row's value in one of the requestedColumns.
func (d *database) cell(r row, c capturefile.Column) []byte {
	switch {
	case c.Name == "id":
		return []byte(strconv.Itoa(r.id))
	case c.Name == "survey":
		return []byte(strconv.Itoa(2000 + d.survey))
	case c.Name == "status":
		return []byte(map[bool]string{false: `"open"`, true: `"secret"`}[r.secret])
	case r.noArea:
		return nil
	}
	return fmt.Appendf(nil, map[string]string{"integer": "%d", "number": "%d.0", "string": `"%d"`}[c.Type], 100+r.id%50)
}

// compress takes a capture file, and returns it unchanged or, if d.recompress is set, compressed with other settings. It also
// returns the uncompressed bytes.
func (d *database) compress(written []byte) (file, raw []byte, err error) {
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return nil, nil, err
	}
	defer decoder.Close()
	raw, err = decoder.DecodeAll(written, nil)
	if err != nil || !d.recompress {
		return written, raw, err
	}
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedDefault),
		zstd.WithEncoderCRC(false), zstd.WithWindowSize(1<<16))
	if err != nil {
		return nil, nil, err
	}
	return encoder.EncodeAll(raw, nil), raw, nil
}

func (d *database) sourceOf(table string) capturefile.Source {
	source := capturefile.Source{Database: "gis", Relation: "public." + table, BaseTables: []string{"public." + table}}
	if table == "v" {
		source.BaseTables = []string{"public.a", "public.v"}
		if d.materialized != "" {
			source.Materialized = []string{d.materialized}
		}
	}
	return source
}

// definitionFor returns the digests of the simulated view and its row-level security policies. Like the PostGIS driver,
// it ignores table locks if request.Known shows that the view is unchanged. Otherwise, if d.lockedBelow is set, it
// returns ErrLocked, unless request.SkipLockedSQL allows it to omit the SQL digest.
func (d *database) definitionFor(request capturefile.Request) (capturefile.Definition, error) {
	definition := capturefile.Definition{
		SQL: "digest of " + d.definition, SystemCatalog: "catalog of " + d.definition, Effects: "effects of " + d.effects,
	}
	known := request.Known.SystemCatalog == definition.SystemCatalog && request.Known.SQL != ""
	switch {
	case known || !d.lockedBelow:
	case request.SkipLockedSQL:
		definition.SQL = ""
	default:
		return definition, registry.ErrLocked
	}
	return definition, nil
}

func (d *database) writeRows(to io.Writer, header capturefile.Header, request capturefile.Request, rows []row) error {
	w, err := capturefile.NewWriter(to, header, request.MaxIndexBytes)
	if err != nil {
		return err
	}
	hasOwner := slices.ContainsFunc(header.Columns, func(c capturefile.Column) bool { return c.Name == "owner" })
	requested := requestedColumns(request)
	for _, r := range rows {
		// Give each row its own position. Otherwise a row that replaces another would look like the same feature with a new id.
		x := 10 + float64(r.id%13)/100 + float64(r.moves)/10_000
		y := 50 + float64(r.id%7)/100 + float64(r.id/(13*7))/2000
		cells := [][]byte{
			[]byte(strconv.Itoa(r.id)),
			point(x, y),
			fmt.Appendf(nil, `"%s %d%s"`, request.Layers[0].Table[:1], r.id, strings.Repeat("a", r.edits)),
			[]byte(strconv.FormatBool(r.secret)),
		}
		if r.phone {
			cells[2] = fmt.Appendf(nil, `"call 617-555-%04d"`, r.id)
		}
		if hasOwner {
			cells = append(cells, fmt.Appendf(nil, `"owner %d"`, r.id))
		}
		for _, c := range requested {
			cells = append(cells, d.cell(r, c))
		}
		// The last cell is the geometry in the table's own CRS. The square and cube roots add many irregular digits, so
		// that the coordinates compress as badly as real ones.
		cells = append(cells, point(x*1e5+math.Sqrt(float64(r.id)), y*1e5+math.Cbrt(float64(r.id))))
		for _, cell := range cells[:len(header.Columns)] {
			if err := w.Cell(cell); err != nil {
				return err
			}
		}
	}
	return w.Close()
}

func point(x, y float64) []byte {
	wkb := binary.LittleEndian.AppendUint32([]byte{1}, 1)
	wkb = binary.LittleEndian.AppendUint64(wkb, math.Float64bits(x))
	return binary.LittleEndian.AppendUint64(wkb, math.Float64bits(y))
}
