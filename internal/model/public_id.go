package model

import (
	"fmt"
	"slices"
	"strings"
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
	if len(l.Properties) == 0 && l.FixedColumns != nil {
		return slices.Contains(l.FixedColumns, name)
	}
	return !l.OmitsColumn(name)
}

// PublicID says why the layer's ids publish a column that its properties omit, or returns "" if they do not (I40). A
// surrogate key says nothing about a feature, and so needs no entry there.
func (l *Layer) PublicID(id IDColumn) string {
	if id.Name == "" || !l.OmitsColumn(id.Name) || id.isSurrogate(l.IDColumn == "") {
		return ""
	}
	return fmt.Sprintf("column %q is not in properties, but readers get its values as feature ids; "+
		"add { name: %[1]q, type: %s } to properties, or choose another idColumn (--id-column)", id.Name, id.Type)
}

// isSurrogate reports whether the column is plainly a surrogate key. detected means that the layer does not name it.
func (id IDColumn) isSurrogate(detected bool) bool {
	if id.Type != "integer" && id.Type != "uuid" {
		return false
	}
	name := Fold(id.Name)
	conventional := slices.Contains([]string{"id", "fid", "gid", "ogc_fid", "objectid"}, name)
	return id.Generated || conventional || (detected && strings.HasSuffix(name, "id"))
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
