package reader

import (
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// Unicode can write many letters in several ways, such as ä as one character or as two. Nobody sees the difference, and a
// keyboard gives only one form, so names are compared in Normalization Form C.

// Normalize returns the form in which a name is compared.
func (o Options) Normalize(name string) string {
	if o.Dialect < dialects.NormalizedNames {
		return name
	}
	return norm.NFC.String(name)
}

// SameName reports whether a name that a user has typed matches one in a file. Case does not matter.
func (o Options) SameName(a, b string) bool { return strings.EqualFold(o.Normalize(a), o.Normalize(b)) }

// ColumnName returns the name under which a column of a file is served: as the layer lists it, or else in NFC.
func (o Options) ColumnName(written string) string {
	name := o.Normalize(written)
	for _, listed := range o.Spellings {
		if o.Normalize(listed) == name {
			return listed
		}
	}
	return name
}
