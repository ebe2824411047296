package parser

import (
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// zoom reads minZoom or maxZoom.
func (p *parser) zoom(v value, name string, l *model.Layer) {
	v.needDialect(dialects.ZoomRange, name)
	p.problems.must = true // an earlier dialect would serve every level
	level, ok := v.integer(0, model.LastZoom)
	switch {
	case !ok:
		return
	case name == "minZoom":
		l.MinZoom = level
	case level < model.LastZoom:
		l.MaxZoom = &level
	}
	if first, last := l.ZoomRange(); first > last {
		v.fail(model.CodeOutOfRange, "minZoom %d is greater than maxZoom %d, so the layer would have no tiles", first, last)
	}
}
