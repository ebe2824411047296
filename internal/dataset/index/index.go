// Package index writes and reads the one form in which files of all formats are served: an immutable file with the
// features as compact GeoJSON in WGS 84, an R-tree, and a table of the ids.
//
// The file is mapped into memory, and answers are copied from it. So a request costs as little as if the features were on
// the heap, but the kernel decides how much of them stays in memory.
//
// Filters and sorts use column indexes, which are separate files that are built on demand. A query binds its filter to
// those that exist (binder.go), and chooses the cheapest way to its page (search.go).
//
// # Column indexes
//
// Column indexes are built on first use, so imports pay nothing for them, and nobody has to configure them. Each has
// the features in sorted order and a rank for each feature, but no values. A condition becomes ranges of ranks, which
// give its count without reading a feature. They are only an optimisation: each is verified by its checksum when it is
// opened, and a layer's filter is re-evaluated on every feature that is sent, so corruption cannot reveal a hidden row.
//
// A column index takes 8 to 12 bytes per feature. It is stored next to the file's main index and deleted along with it,
// including by honua data remove. A file's column indexes are limited to twice the size of its main index. A node
// builds one at a time, using 24 bytes of memory per feature, up to half of the limit for an import.
//
// A missing or corrupt column index is rebuilt the next time it is needed. If a limit or a full disk prevents that,
// requests fall back to scanning, and the node logs a warning and retries after a minute. Indexes that are held in
// memory get no column indexes.
package index

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/envelope"
	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
)

// Index is an open index. Its methods may be called concurrently. Features are counted from 0, in the order of their
// files. The bytes that methods return must not be changed, nor used after Close.
type Index struct {
	*mapping

	meta            metadata
	columns         []model.Property
	blocks          [][]entry
	idKeys          []uint64
	withoutGeometry []uint32 // the features without a geometry
	defective       map[reader.Defect][]uint32
	uncut           []uncutEntry
	tree            tree
	beyond          bool // there are longitudes beyond the antimeridian
	wraps           int  // how many world widths they can be away

	// These are tree and wraps for the storage geometries, if there are any.
	storageTree  tree
	storageWraps int

	// These are made at their first use.
	ids     idCache
	visible visible
	indexed columnSet
	locator func() *locator
	extent  func() *geo.BBox
	counts  *lru.Cache[countKey, int]
	sets    sync.Pool // of *featureSet

	geometries atomic.Pointer[GeometryCache] // may be nil
}

// Open verifies the checksum of a file and maps it. The caller closes the index.
func Open(path string) (*Index, error) {
	var meta metadata
	m, err := openMapping(path, func(from io.ReaderAt, size int64) (err error) {
		meta, err = readMetadata(from, size)
		return err
	})
	if err != nil {
		return nil, err
	}
	x, err := assemble(m, &meta)
	if err != nil {
		m.release()
	}
	return x, err
}

// Load opens an index that was written to memory.
func Load(content []byte) (*Index, error) {
	meta, err := readMetadata(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return nil, err
	}
	return assemble(newMapping(content), &meta)
}

func assemble(m *mapping, meta *metadata) (*Index, error) {
	content := m.content
	x := &Index{mapping: m, meta: *meta, columns: meta.Summary.all(), ids: idCache{byColumn: map[string]*IDs{}}}
	damaged := false
	for _, block := range meta.Blocks {
		x.blocks = append(x.blocks, arrayAt[entry](content, block, &damaged))
	}
	for _, level := range meta.Levels {
		x.tree.levels = append(x.tree.levels, arrayAt[box32](content, level, &damaged))
	}
	x.tree.items = arrayAt[uint32](content, meta.Items, &damaged)
	x.tree.exact = func(item uint32) box { return x.entry(int(item)).box }
	x.openStorageTree(&damaged)
	x.idKeys = arrayAt[uint64](content, meta.IDs, &damaged)
	x.withoutGeometry = arrayAt[uint32](content, meta.Placeless, &damaged)
	x.uncut = arrayAt[uncutEntry](content, meta.Uncut, &damaged)
	if meta.Defects != nil {
		x.defective = map[reader.Defect][]uint32{}
		for kind, features := range meta.Defects.Features {
			x.defective[kind] = arrayAt[uint32](content, features, &damaged)
		}
	}
	if damaged {
		return nil, errDamaged
	}
	if meta.Extent != nil {
		x.beyond = meta.Extent.IsBeyond()
		x.wraps = meta.Extent.Wraps()
	}
	x.visible.byFilter = map[string]func() *summary{}
	x.locator = sync.OnceValue(func() *locator { return newLocator(&x.tree, x.Len()) })
	x.extent = sync.OnceValue(x.findExtent)
	x.counts = lru.New[countKey, int](keptCounts, keptCounts)
	return x, nil
}

// Close removes a user. The last one unmaps the file, and those of its columns.
func (x *Index) Close() {
	if x.release() {
		x.indexed.close()
		if cache := x.geometries.Load(); cache != nil {
			cache.forget(x)
		}
	}
}

// Guard calls a function that reads the index. If the disk cannot deliver a page, which would otherwise end the process,
// it revokes the index and returns errDamaged.
func (x *Index) Guard(read func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		cause := recover()
		if cause == nil {
			return
		}
		_, fault := cause.(interface{ Addr() uintptr })
		if _, ofRuntime := cause.(runtime.Error); !fault && (!ofRuntime || x.Intact()) {
			panic(cause)
		}
		x.Revoke()
		err = fmt.Errorf("%w: %w", geo.ErrUnavailable, errDamaged)
	}()
	return read()
}

// Dialect returns the dialect in which the files were read.
func (x *Index) Dialect() model.Dialect { return x.meta.Dialect }

// IsCapture reports whether the features are the rows of a database table.
func (x *Index) IsCapture() bool { return x.meta.KeyColumn != "" }

// Len returns the number of features.
func (x *Index) Len() int { return x.meta.Count }

func (x *Index) entry(feature int) *entry {
	return &x.blocks[uint(feature)/blockFeatures][uint(feature)%blockFeatures]
}

func (x *Index) part(offset uint64, length uint32) []byte {
	end := offset + uint64(length)
	return x.content[offset:end:end]
}

func (x *Index) describeFeature(feature int) string {
	return x.meta.describeFeature(feature, int(x.entry(feature).line))
}

// Geometry returns the geometry of a feature as GeoJSON. It is empty if there is none.
func (x *Index) Geometry(feature int) []byte {
	e := x.entry(feature)
	return x.part(e.offset+uint64(e.id), e.geometry)
}

// Properties returns all properties of a feature as a JSON object, also those that a layer hides. It may be empty.
func (x *Index) Properties(feature int) []byte {
	e := x.entry(feature)
	return x.part(e.offset+uint64(e.id)+uint64(e.geometry), e.properties)
}

// Bound returns the box around a feature. It is empty if the feature has no position.
func (x *Index) Bound(feature int) orb.Bound { return x.entry(feature).box.bound() }

// Shape returns the geometry of a feature without heights, or nil. The caller may change it.
func (x *Index) Shape(feature int) orb.Geometry {
	text := x.Geometry(feature)
	switch {
	case len(text) == 0:
		return nil
	case isPoint(text): // its box takes less time to read
		return x.Bound(feature).Min
	}
	shape, _ := geojson.Parse(text) // it was valid when the index was built
	return shape
}

func isPoint(geometry []byte) bool { return bytes.HasPrefix(geometry, []byte(`{"type":"Point"`)) }

// Columns returns the properties of all features, with their types. Do not change them.
func (x *Index) Columns() []model.Property { return x.columns }

// Extent returns the box around all features, or nil if none has a position. Across the antimeridian it continues
// beyond 180; see package envelope.
func (x *Index) Extent() *geo.BBox {
	if x.meta.Extent == nil {
		return nil
	}
	return new(*x.extent())
}

// HasNarrowExtent reports whether the files were read in a dialect in which a download's extent may cross the antimeridian.
func (x *Index) HasNarrowExtent() bool { return x.meta.Dialect >= dialects.NarrowExtents }

// OmitsCrossingBBox reports whether the GeoParquet file of the index has no bbox if that would cross the antimeridian.
func (x *Index) OmitsCrossingBBox() bool { return x.meta.Dialect >= dialects.PlainParquetBBox }

// findExtent reads the boxes of the features only if the stored extent is wider than a hemisphere.
func (x *Index) findExtent() *geo.BBox {
	usual := x.meta.Extent
	if !envelope.IsWide(box{usual.MinX, usual.MinY, usual.MaxX, usual.MaxY}.bound()) {
		return usual
	}
	var extent envelope.Builder
	for feature := range x.Len() {
		if bound := x.Bound(feature); envelope.IsWide(bound) {
			extent.AddGeometry(x.Shape(feature))
		} else {
			extent.AddBox(bound)
		}
		if extent.IsWide() {
			return usual
		}
	}
	narrow, _ := extent.Bound()
	return &geo.BBox{MinX: narrow.Left(), MinY: usual.MinY, MaxX: narrow.Right(), MaxY: usual.MaxY, SRID: geo.WGS84}
}

// GeometryType returns the most specific type in model.GeometryTypes that covers all geometries in the index. For
// example, a mix of Polygon and MultiPolygon gives "MultiPolygon", and a mix of Point and Polygon gives "Geometry".
func (x *Index) GeometryType() string {
	found := slices.SortedFunc(maps.Keys(x.meta.Types), func(a, b string) int { return len(b) - len(a) })
	if len(found) == 1 || (len(found) == 2 && found[0] == "Multi"+found[1]) {
		return found[0]
	}
	return "Geometry"
}

// HasSingleGeometries reports whether some feature is a Point, a LineString or a Polygon.
func (x *Index) HasSingleGeometries() bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(x.meta.Types)), geo.IsSingleType)
}

// SRID returns the EPSG code of the system from which the files were converted, or 0 if they have none or several.
func (x *Index) SRID() int {
	if len(x.meta.Systems) != 1 {
		return 0
	}
	return x.meta.Systems[0]
}

// SystemName names the CRS from which the first file was converted: by its EPSG code, or else as the file does.
func (x *Index) SystemName() string {
	if code := x.SRID(); code != 0 {
		return fmt.Sprintf("EPSG:%d", code)
	}
	return x.meta.SystemName
}

// Detected returns the options that the reader found out, as far as they are the same for all files.
func (x *Index) Detected() map[string]string { return maps.Clone(x.meta.Detected) }

// HiddenColumns returns the columns that a workbook hides from people who open it.
func (x *Index) HiddenColumns() []string { return x.meta.Hidden }

// SkippedRows returns the number of hidden rows of a sheet that the index lacks.
func (x *Index) SkippedRows() int { return x.meta.SkippedRows }

// CodePage returns the encoding that a Shapefile is read in, or "" for UTF-8.
func (x *Index) CodePage() string { return x.meta.CodePage }

// Incomplete reports whether a file says that it lacks features.
func (x *Index) Incomplete() bool { return x.meta.Incomplete }
