package parser

import (
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// ComposeIn reads the settings and data sources of an environment in a dialect. It leaves out what is wrong; ParseWith
// reports that.
func ComposeIn(dialect model.Dialect, environment string, files []File) model.Composition {
	p := newParser(nil, dialect, environment)
	p.index(files)
	if dialect >= dialects.Lenient {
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
