package catalog

import (
	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Compose reads the settings and data sources of an environment in the newest dialect. It leaves out what is wrong;
// Parse reports that.
func Compose(environment string, files []File) model.Composition {
	return ComposeIn(model.NewestDialect, environment, files)
}

// ComposeIn is Compose in a given dialect.
func ComposeIn(dialect model.Dialect, environment string, files []File) model.Composition {
	p := newParser(nil, dialect, environment)
	p.index(files)
	if dialect >= format.DialectLenient {
		p.openMetadata()
		p.openIncludes()
	}
	p.readDataSources()
	p.readSettings()
	p.readMetadata()
	p.applyPageLimit()
	p.checkLimits()
	return p.model.Composition()
}
