package model

import (
	"encoding/json"
	"net/url"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
)

// Keywords returns the words under which people look for the layer. A value of another type counts as none.
func (l *Layer) Keywords() []string { return kept[[]string](l.Extra, "keywords") }

// Links returns the layer's links to descriptions elsewhere. It leaves out links with a relation that the server itself
// uses, such as self, because a client would follow them to another server.
func (l *Layer) Links() []datasetinfo.Link {
	if l.Info.Links != nil {
		return slices.Clone(l.Info.Links)
	}
	// Before dialects.DatasetInfo, links are an unknown property, and only a few relations are shown.
	return slices.DeleteFunc(kept[[]datasetinfo.Link](l.Extra, "links"), func(link datasetinfo.Link) bool {
		target, err := url.Parse(link.Href)
		isWebURL := err == nil && target.Host != "" && (target.Scheme == "https" || target.Scheme == "http")
		return !isWebURL || !slices.Contains([]string{"about", "canonical", "describedby", "license", "related", "via"}, link.Rel)
	})
}

// Intervals returns the times that the layer covers. Each has a beginning and an end in RFC 3339; null means open.
func (l *Layer) Intervals() [][]*string {
	intervals := kept[struct{ Interval [][]*string }](l.Extra, "temporal").Interval
	return slices.DeleteFunc(intervals, func(interval []*string) bool { return len(interval) != 2 })
}

// Alias returns the property's name for people, or "".
func (p Property) Alias() string { return kept[string](p.Extra, "alias") }

// kept converts an unknown property to a type. It returns the zero value if the property does not have this type.
func kept[T any](extra map[string]json.RawMessage, name string) T {
	var value, none T
	if len(extra[name]) == 0 || json.Unmarshal(extra[name], &value) != nil {
		return none
	}
	return value
}
