package index

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// Options say how features are indexed.
type Options struct {
	// Dialect decides what is repaired: before dialects.FileFormats nothing is, so that versions are served as they were.
	Dialect model.Dialect
	// GeometryDialect selects the rules for converting a file in a node's data directory, which has no Dialect.
	GeometryDialect model.Dialect
	// SRID is the system of files that name none; 0 is WGS 84.
	SRID int
	// IDColumn is the column whose ids are indexed; empty for the features' own ids.
	IDColumn string
	// FileColumn is added to each feature, with the path of its file.
	FileColumn string
	// Several makes messages name the file.
	Several bool
	// Schemaless means that the format declares no columns, so that one disappears with its last value.
	Schemaless bool
	// Names is set if the writer has to spell the names of the properties, as its ColumnName says.
	Names *reader.Options
	// Epochs lists the columns whose Unix timestamps are converted to dates; see reader.Options.
	Epochs map[string]reader.Epoch
	// Remainder collects the values in the source file that belong to a feature but are not stored in the index. It may
	// be nil.
	Remainder *remainder.Set
}

// maxColumns limits what a node has to keep in memory about an index.
const maxColumns = 100_000

// UnusableError says that every feature has a fault. It names the first one.
type UnusableError string

func (e UnusableError) Error() string { return string(e) }

// Writer builds an index. It is a reader.Sink, and needs about 24 bytes of memory for each feature.
type Writer struct {
	options Options
	repairs bool
	// keepsEmptyMembers is as in wkb.Options.
	keepsEmptyMembers bool
	out               output
	meta              metadata
	statedDates       map[string]*statedDate // by column

	block           []entry
	boxes           [][]box32 // by block
	storageBoxes    [][]box32 // likewise, if there are storage geometries
	uncutEntries    []uncutEntry
	ids             idTable
	withoutGeometry []uint32
	defective       map[reader.Defect][]uint32
	extent          box
	usable          int // features without a fault

	files      int
	path       string
	fileMember []byte // the FileColumn with its value
	line       int
	uncut      []byte  // of the present feature; see noteUncut
	system     *system // of the present file
	systems    map[reader.System]*system
	used       []*system // the same, in the order of the files

	tidy, converted, distinct, joined, dated, respelled []byte // reused for each feature
}

// NewWriter begins an index.
func NewWriter(to io.Writer, options Options) *Writer {
	w := &Writer{
		options: options, repairs: options.Dialect >= dialects.FileFormats, out: output{to: to}, extent: nowhere(), systems: map[reader.System]*system{},
		meta: metadata{Dialect: options.Dialect, GeometryDialect: options.GeometryDialect, IDColumn: options.IDColumn, Types: map[string]int{}},
	}
	w.statedDates = statedDates(options.Epochs)
	if options.Dialect >= dialects.Defects {
		w.defective = map[reader.Defect][]uint32{}
		w.meta.Defects = &defectTable{Features: map[reader.Defect]span{}}
		w.meta.Schemaless = options.Schemaless
		w.meta.Summary.FindsFractions = true
	}
	return w
}

// File announces the file whose reader is called next.
func (w *Writer) File(path string) {
	w.files++
	w.path = path
	if w.options.Several {
		w.meta.Files = append(w.meta.Files, origin{Path: path, First: w.meta.Count})
	}
	w.fileMember = slices.Concat(rawjson.Quote(w.options.FileColumn), []byte(":"), rawjson.Quote(path))
}

// SetKeyColumn says that the features' own ids are the values of a table's column, which need not be a property. They are
// then used whichever id column a layer names.
func (w *Writer) SetKeyColumn(name string) { w.meta.KeyColumn = name }

// Begin implements reader.Sink.
func (w *Writer) Begin(schema reader.Schema) error {
	w.meta.Summary.declare(w.withEpochTypes(schema.Columns))
	w.keepsEmptyMembers = schema.Traits == nil
	if schema.Traits != nil {
		w.meta.Traits = *schema.Traits
	}
	w.meta.Hidden = slices.Compact(slices.Sorted(slices.Values(append(w.meta.Hidden, schema.Hidden...))))
	w.meta.SkippedRows += schema.SkippedRows
	w.meta.CodePage = cmp.Or(w.meta.CodePage, schema.CodePage)
	if w.files <= 1 {
		w.meta.Detected = maps.Clone(schema.Detected)
	}
	maps.DeleteFunc(w.meta.Detected, func(option, value string) bool { return schema.Detected[option] != value })
	w.system = w.systems[schema.System]
	if w.system == nil {
		if w.options.Dialect >= dialects.StrictImport {
			w.system = resolveSystem(w.meta.rules(), schema.System, w.options.SRID, reader.Source{Path: w.path, Arguments: schema.GDALArguments})
		} else {
			w.system = newSystem(w.meta.rules(), schema.System, w.options.SRID)
		}
		w.system.file = w.inFile("")
		w.systems[schema.System] = w.system
		w.used = append(w.used, w.system)
	}
	return w.out.err
}

// Warn implements reader.Sink.
func (w *Writer) Warn(warning reader.Warning) {
	topic := remarkTopic{Topic: w.inFile(warning.Code + " " + warning.Column), Count: warning.Count}
	w.remark(topic, w.inFile(warning.Message))
}

// Incomplete implements reader.Sink.
func (w *Writer) Incomplete() {
	if !w.meta.Incomplete {
		w.Warn(reader.Warning{
			Code:    "incomplete",
			Message: "the export says that it is incomplete: its server returned only a part of the features",
		})
	}
	w.meta.Incomplete = true
}

func (w *Writer) inFile(message string) string {
	if w.options.Several {
		return w.path + ": " + message
	}
	return message
}

func (w *Writer) remark(topic remarkTopic, message string) {
	const shown = 10
	w.meta.Remarks.Count++
	if w.meta.Remarks.Count <= shown {
		w.meta.Remarks.First = append(w.meta.Remarks.First, message)
		w.meta.RemarkTopics = append(w.meta.RemarkTopics, topic)
	}
}

// here names the present feature.
func (w *Writer) here() string { return w.meta.describeFeature(w.meta.Count, w.line) }

// note records something about the present feature.
func (w *Writer) note(n *notes, message string) {
	const shown = 3
	n.Count++
	if n.Count <= shown {
		n.First = append(n.First, w.here()+": "+message)
	}
}

// Add implements reader.Sink.
func (w *Writer) Add(f *reader.Feature) error {
	w.line = f.Line
	for _, flaw := range f.Flaws {
		w.note(&w.meta.Flaws, flaw)
	}
	repairs := w.meta.Repairs.Count
	geometry, bounds, err := w.geometry(f)
	w.recordLeftovers(f, err != nil || w.meta.Repairs.Count > repairs)
	if err != nil {
		w.note(&w.meta.Flaws, "geometry: "+err.Error())
	}
	defects := f.Defects
	if err != nil && !errors.Is(err, geojson.ErrEmpty) {
		defects |= reader.UnreadablePosition
	}
	w.noteDefects(defects)
	// The checks of a layer have a better message for misplaced features than Close has.
	wellFormed := err == nil || errors.Is(err, geojson.ErrEmpty) || errors.Is(err, errMisplaced)
	repaired := w.repairs && len(f.WKB)+len(f.GeoJSON) > 0
	if wellFormed && (len(f.Flaws) == 0 || repaired) {
		w.usable++
	}
	properties, err := w.properties(w.convertEpochs(w.respell(f.Properties)))
	if err != nil {
		return err
	}
	if uint64(len(geometry)+len(properties)+len(f.ID)+len(f.StorageWKB)) > math.MaxUint32 || w.meta.Count == math.MaxInt32 {
		return fmt.Errorf("%s: a layer can have 2 billion features of 4 GiB at most", w.here())
	}
	w.store(f, geometry, properties, bounds)
	return w.out.err
}

// properties returns the properties as they are stored. A property that occurs twice has its first value for some programs
// and its last one for others, so a filter could hide another value than clients see. Only the last one is kept.
func (w *Writer) properties(object []byte) ([]byte, error) {
	if name := w.options.FileColumn; name != "" {
		if rawjson.Member(object, name) != nil {
			return nil, fmt.Errorf("it has a column %q already; choose another name for fileColumn", name)
		}
		w.joined = append(w.joined[:0], '{')
		if len(object) > len("{}") {
			w.joined = append(append(w.joined, object[1:len(object)-1]...), ',')
		}
		w.joined = append(append(w.joined, w.fileMember...), '}')
		object = w.joined
	}
	if !w.meta.Summary.add(w.meta.Count, object) {
		var repeated string
		w.distinct, repeated = rawjson.AppendDistinct(w.distinct[:0], object)
		w.leaveOutRepeated(object)
		object = w.distinct
		w.meta.Summary.add(w.meta.Count, object)
		w.note(&w.meta.Flaws, fmt.Sprintf("property %q stands there twice; its last value counts", repeated))
	}
	if w.repairs && len(w.meta.Summary.Columns) > maxColumns {
		return nil, fmt.Errorf("the features have more than %d different properties", maxColumns)
	}
	return object, nil
}

func (w *Writer) store(f *reader.Feature, geometry, properties []byte, bounds box) {
	id := canonical(f.ID)
	w.block = append(w.block, entry{
		box: bounds, offset: w.out.offset, line: uint32(w.line),
		id: uint32(len(id)), geometry: uint32(len(geometry)), properties: uint32(len(properties)),
	})
	w.out.write(id)
	w.out.write(geometry)
	w.out.write(properties)
	if w.meta.Traits.StorageSRID != 0 {
		w.addStorageGeometry(f.StorageWKB, len(geometry) > 0)
	}
	w.storeUncut()
	if w.options.IDColumn != "" {
		id = idIn(properties, w.options.IDColumn)
	}
	w.ids.add(w.meta.Count, id)
	if len(geometry) == 0 {
		w.withoutGeometry = append(w.withoutGeometry, uint32(w.meta.Count))
	}
	w.extent = w.extent.union(bounds)
	w.meta.Count++
	if len(w.block) == blockFeatures {
		w.endBlock()
	}
}

func (w *Writer) endBlock() {
	boxes := make([]box32, len(w.block))
	for i := range w.block {
		boxes[i] = w.block[i].box.rounded()
	}
	w.meta.Blocks = append(w.meta.Blocks, writeArray(&w.out, w.block))
	w.boxes = append(w.boxes, boxes)
	w.block = w.block[:0]
}

// Close completes the index. Faulty features do not prevent the others from being served, but if there are no others, it
// returns an UnusableError.
func (w *Writer) Close() error {
	m := &w.meta
	if w.usable == 0 && m.Flaws.Count > 0 {
		return UnusableError(m.Flaws.First[0])
	}
	for _, s := range w.used {
		if s.code == 0 && m.SystemName == "" {
			m.SystemName = s.name
		}
		if !slices.Contains(m.Systems, s.code) {
			m.Systems = append(m.Systems, s.code)
		}
		if s.audit != nil {
			m.Positions = append(m.Positions, s.auditFindings(m.rules())...)
		} else {
			m.Positions = append(m.Positions, s.findings(w.repairs)...)
		}
	}
	for i := range m.Positions {
		m.Positions[i].Redacted = m.Positions[i].Message // they quote no coordinates; see Index.Misplaced
	}
	if e := w.extent; !e.empty() {
		m.Extent = &geo.BBox{MinX: e.minX, MinY: e.minY, MaxX: e.maxX, MaxY: e.maxY, SRID: geo.WGS84}
	}
	if slices.ContainsFunc(m.Positions, func(f geo.Finding) bool { return !f.Warning }) && w.repairs {
		m.Flaws = notes{} // they follow from the error, and nothing is served
	} else if m.Extent == nil && m.Count > 0 && w.repairs {
		w.remark(remarkTopic{Topic: "no_geometries"}, "no feature has a geometry, so maps of the layer are empty")
	}
	w.endBlock()
	slices.Sort(w.ids.keys)
	m.IDs = writeArray(&w.out, w.ids.keys)
	m.TextIDs = w.ids.texts
	m.Placeless = writeArray(&w.out, w.withoutGeometry)
	if len(w.uncutEntries) > 0 {
		m.Uncut = writeArray(&w.out, w.uncutEntries)
	}
	w.writeDefects()
	w.writeTree(w.ids.keys[:0])
	return w.out.finish(m)
}

func (w *Writer) writeTree(scratch []uint64) {
	keys := sortTiles(scratch, w.meta.Count, boxIn(w.boxes))
	w.meta.Items = writeArray[uint32](&w.out, nil)
	var items [fanout]uint32
	for group := range slices.Chunk(keys, fanout) {
		for i, key := range group {
			items[i] = uint32(key)
		}
		extendArray(&w.out, &w.meta.Items, items[:len(group)])
	}
	w.meta.Levels = w.writeLevels(keys, boxIn(w.boxes))
	if w.meta.Traits.StorageSRID != 0 {
		w.meta.StorageLevels = w.writeLevels(keys, boxIn(w.storageBoxes))
	}
}

func boxIn(blocks [][]box32) func(item uint32) box32 {
	return func(item uint32) box32 { return blocks[item/blockFeatures][item%blockFeatures] }
}

// writeLevels writes the boxes of an R-tree. It writes the lowest level in parts, so that those are not in memory twice.
func (w *Writer) writeLevels(keys []uint64, boxAt func(item uint32) box32) []span {
	leaves := writeArray[box32](&w.out, nil)
	var boxes [fanout]box32
	var level []box32
	for group := range slices.Chunk(keys, fanout) {
		for i, key := range group {
			boxes[i] = boxAt(uint32(key))
		}
		extendArray(&w.out, &leaves, boxes[:len(group)])
		level = appendParents(level, boxes[:len(group)])
	}
	levels := []span{leaves}
	for ; len(level) > 1; level = appendParents(nil, level) {
		levels = append(levels, writeArray(&w.out, level))
	}
	return levels
}
