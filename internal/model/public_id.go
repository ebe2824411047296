package model

import (
	"cmp"
	"fmt"
	"slices"
)

// IDColumn describes the column from which a layer's features get their ids.
type IDColumn struct {
	Name, Type string
	// Generated means that the database fills the column itself.
	Generated bool
}

// OmitsColumn reports whether the layer has a list of properties, and that lacks a column.
func (l *Layer) OmitsColumn(name string) bool {
	return len(l.Properties) > 0 && !slices.ContainsFunc(l.Properties, func(p Property) bool { return p.Name == name })
}

// ShowsColumn reports whether features have a column of their source as a property.
func (l *Layer) ShowsColumn(name string) bool {
	if slices.Contains(l.Withheld, name) {
		return false
	}
	if len(l.Properties) == 0 && l.FixedColumns != nil {
		return slices.Contains(l.FixedColumns, name)
	}
	return !l.OmitsColumn(name)
}

// ShowsAllColumns reports whether features have every column of their source.
func (l *Layer) ShowsAllColumns() bool {
	return len(l.Properties) == 0 && l.FixedColumns == nil && len(l.Withheld) == 0
}

// Shown returns those of a source's columns that features have.
func (l *Layer) Shown(columns []Property) []Property {
	if l.ShowsAllColumns() {
		return columns
	}
	return slices.DeleteFunc(slices.Clone(columns), func(p Property) bool { return !l.ShowsColumn(p.Name) })
}

// TableKey identifies what a layer reads from a live source among the cluster's records, however the layer spells it.
func (s *DataSource) TableKey(l *Layer) string {
	if s.Type != TypePostgreSQL && s.ConnectionString != "" {
		return "file:" + FilePath(s.ConnectionString) + "/" + Fold(l.Table)
	}
	name := TableNames(l.Table)[0]
	return Fold(cmp.Or(name.Schema, "public") + "." + name.Table)
}

// PublicID says why the layer's ids publish a column that its properties omit, or returns "" if they do not (I40). A
// surrogate key says nothing about a feature, and so needs no entry there.
func (l *Layer) PublicID(id IDColumn) string {
	if id.Name == "" || !l.OmitsColumn(id.Name) || id.isSurrogate() {
		return ""
	}
	return fmt.Sprintf("column %q is not in properties, but readers get its values as feature ids; "+
		"add { name: %[1]q, type: %s } to properties, or choose another idColumn (--id-column)", id.Name, id.Type)
}

// isSurrogate reports whether the column is plainly a surrogate key.
func (id IDColumn) isSurrogate() bool {
	if id.Type != "integer" && id.Type != "uuid" {
		return false
	}
	return id.Generated || slices.Contains([]string{"id", "fid", "gid", "ogc_fid", "objectid"}, Fold(id.Name))
}

// RefusePublicIDs turns the warnings with CodePublicID into errors, in place. Only a deployment does that, because nothing
// may stop a rollback or a restore.
func RefusePublicIDs(problems []Problem) {
	for i := range problems {
		if problems[i].Code == CodePublicID {
			problems[i].Severity = Error
		}
	}
}
