package plans

import (
	"fmt"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/model"
)

// The changes of a layer's zoom range.
const (
	changeZoomNarrowed = "zoom range narrowed"
	changeZoomWidened  = "zoom range widened"
)

// zoomRange adds the changes of minZoom and maxZoom.
func (l *fieldList) zoomRange(old, next *model.Layer) {
	add := func(field string, before, after int, narrows bool, side string) {
		change := fieldChange{field: field, rule: changeZoomWidened, before: strconv.Itoa(before), after: strconv.Itoa(after)}
		if narrows {
			change.rule = changeZoomNarrowed
			change.detail = fmt.Sprintf("tiles %s zoom level %d are no longer served", side, after)
		}
		if before != after {
			*l = append(*l, change)
		}
	}
	oldFirst, oldLast := old.ZoomRange()
	first, last := next.ZoomRange()
	add("minZoom", oldFirst, first, first > oldFirst, "below")
	add("maxZoom", oldLast, last, last < oldLast, "above")
}
