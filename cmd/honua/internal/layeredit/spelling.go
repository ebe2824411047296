package layeredit

import (
	"golang.org/x/text/unicode/norm"

	"github.com/honua-io/honua-gitops/internal/model"
)

// servedName returns the name that a typed column has in the inspection of a layer that lists no columns.
func servedName(source model.DataSource, typed string) string {
	if source.Path == "" {
		return typed
	}
	return norm.NFC.String(typed)
}

// spellingIn returns a column as a list spells it, or "" if the list lacks it.
func spellingIn(names []string, column string, source model.DataSource) string {
	for _, name := range names {
		if servedName(source, name) == servedName(source, column) {
			return name
		}
	}
	return ""
}
