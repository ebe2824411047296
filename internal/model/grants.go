package model

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model/exposure"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/syntax/connstring"
	"github.com/honua-io/honua-gitops/internal/syntax/glob"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// Grants returns what the model shows to whom: one grant for each layer, in the order of the layers. m may be nil.
func (m *Model) Grants() []exposure.Grant {
	return m.grantsOver(pinned.Current, (*DataSource).withoutAuxiliaryFiles)
}

// StoredGrants is like Grants, but also counts auxiliary files, such as a .csvt sidecar, as sources of a layer's data.
// Use it only to compute or update what the Raft state stores: digests, and the records of which data must stay private
// (restrictions). Those stored values include auxiliary files. Never use StoredGrants to decide who may see what:
// unrelated layers often have identical sidecars, and would appear to share data.
func (m *Model) StoredGrants() []exposure.Grant { return m.storedGrants(pinned.Current) }

func (m *Model) storedGrants(tables pinned.Tables) []exposure.Grant {
	return m.grantsOver(tables, func(s *DataSource) []DataFile { return s.Files })
}

// NarrowedLayers returns the layers from which the next version takes readers, rows or columns, apart from changes of data files.
func NarrowedLayers(old, next *Model) (ids []string) {
	// What a return to the old version would add is what the next one takes away.
	for _, gain := range exposure.NewChange(next.Grants(), old.Grants(), nil).Gains() {
		ids = append(ids, gain.Layer)
	}
	return ids
}

// withoutAuxiliaryFiles leaves out sidecars such as .csvt, which are often equal for unrelated data.
func (s *DataSource) withoutAuxiliaryFiles() (files []DataFile) {
	if len(s.Files) <= 1 {
		return s.Files
	}
	format, _ := fileformat.ByName(s.Type)
	paths := make([]string, len(s.Files))
	for i, file := range s.Files {
		paths[i] = file.Path
	}
	for _, group := range format.Group(int(s.Dialect), paths) {
		for _, i := range group {
			if i == group[0] || format.Sidecar(paths[i]).Role != fileformat.Auxiliary {
				files = append(files, s.Files[i])
			}
		}
	}
	return files
}

func (m *Model) grantsOver(tables pinned.Tables, files func(*DataSource) []DataFile) []exposure.Grant {
	m = OrEmpty(m)
	type table struct{ source, name string }
	sources := SourcesByID(m)
	resolved := map[table][]exposure.Source{}
	grants := make([]exposure.Grant, 0, m.LayerCount())
	for layer := range m.Layers() {
		g := exposure.Grant{Layer: layer.ID}
		g.Rows, g.Aliases = exposure.ParseFilter(tables, layer.Filter)
		if layer.Private {
			g.Audience = Fold(cmp.Or(m.KeptFor[layer.ID], layer.Service))
		}
		if source := sources[Fold(layer.DataSource)]; source != nil {
			key := table{source.ID, layer.Table}
			if resolved[key] == nil {
				resolved[key] = source.resolve(tables, layer.Table, files(source))
			}
			g.Sources = resolved[key]
			g.Columns = layer.publishedColumns(source)
		}
		grants = append(grants, g)
	}
	return grants
}

// publishedColumns returns all that a reader gets of each feature: properties, id and geometry.
func (l *Layer) publishedColumns(source *DataSource) exposure.Columns {
	columns := PropertyNames(l.Properties)
	if len(columns) == 0 {
		columns = append(columns, exposure.OtherColumns)
	}
	format, isFile := fileformat.ByName(source.Type)
	hasOwnIDs := !isFile || format.HasOwnIDs
	keyIsColumn := source.Type != TypeGeoJSON && len(l.Properties) == 0
	if hasOwnIDs && (l.IDColumn == "" || keyIsColumn) {
		columns = append(columns, exposure.FeatureIDs)
	}
	if l.IDColumn != "" {
		columns = append(columns, l.IDColumn)
	}
	geometry := exposure.Geometry()
	switch {
	case !isFile:
		geometry = exposure.Geometry(l.GeometryColumn)
	case slices.Contains(format.Options, "wkt"): // the lists of a JSON file count as one table, so another list shows as a gain here
		geometry = exposure.Geometry(source.Options.Records, source.Options.X, source.Options.Y, source.Options.WKT)
	}
	return exposure.NewColumns(append(columns, geometry)...)
}

// resolve returns what a layer with the given table reads from the data source: a table, or each of its files.
func (s *DataSource) resolve(tables pinned.Tables, table string, files []DataFile) (sources []exposure.Source) {
	var common exposure.Source
	format, _ := fileformat.ByName(s.Type)
	switch {
	case s.Type == TypePostgreSQL:
		names := TableNames(table)
		common.Table = strings.TrimPrefix(names[0].Schema+"."+names[0].Table, ".")
		for _, name := range names {
			common.Names = append(common.Names, tables.Lower(name.Table))
		}
		common.Location = exposure.Database(connstring.Digest(s.ConnectionString))
		return []exposure.Source{common}
	case s.Type == TypeSQLite, format.HasTables:
		if table != "" {
			common.Table = tables.Lower(table)
			common.Names = []string{tables.Lower(TableNames(table)[0].Table)}
		}
	}
	if s.ConnectionString != "" {
		common.Location = exposure.NodeFile(FilePath(s.ConnectionString))
		return []exposure.Source{common}
	}
	if name := path.Clean(s.Path); glob.IsPattern(name) {
		common.Pattern = name
	}
	for _, file := range files {
		sidecar := format.Sidecar(file.Path)
		isPart := sidecar.Role == fileformat.Part && len(sources) > 0
		switch {
		case !isPart:
			common.Location = exposure.RepositoryFile(file.Path)
			common.Contents = []string{file.SHA256}
			sources = append(sources, common)
		case sidecar.IdentifiesData:
			last := &sources[len(sources)-1]
			last.Contents = append(last.Contents, file.SHA256)
		}
	}
	return sources
}
