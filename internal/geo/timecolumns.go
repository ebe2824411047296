package geo

import (
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
)

// TimeColumns returns the columns by which the parameter datetime selects, given the properties that a layer publishes. They
// are those that the layer names, as far as they are published dates, or else its only date column. Without Layer.ExplicitTimes,
// its first date-time stands for several, or else its first date.
func TimeColumns(layer *model.Layer, published []model.Property) datasetinfo.Time {
	if layer.Time != nil {
		var usable datasetinfo.Time
		if isTimeColumn(layer.Time.Start, published) {
			usable.Start = layer.Time.Start
		}
		if isTimeColumn(layer.Time.End, published) {
			usable.End = layer.Time.End
		}
		if usable.Start != "" || !layer.Time.Optional {
			return usable
		}
	}
	if layer.ExplicitTimes && len(TimeChoices(layer, published)) > 0 {
		return datasetinfo.Time{}
	}
	for _, wanted := range []string{"datetime", "date"} {
		for _, p := range published {
			if p.Type == wanted {
				return datasetinfo.Time{Start: p.Name, End: p.Name}
			}
		}
	}
	return datasetinfo.Time{}
}

// TimeChoices returns the date columns of a layer that publishes several, and does not say which of them is its time.
func TimeChoices(layer *model.Layer, published []model.Property) (names []string) {
	if layer.Time != nil && (!layer.Time.Optional || isTimeColumn(layer.Time.Start, published)) {
		return nil
	}
	for _, p := range published {
		if datasetinfo.IsTimeType(p.Type) {
			names = append(names, p.Name)
		}
	}
	if len(names) < 2 {
		return nil
	}
	return names
}

// CheckTimeColumns compares the time columns of a layer with the columns of its data. It finds nothing if the layer lists its
// properties, because the parser has then done that.
func CheckTimeColumns(layer *model.Layer, columns []model.Property) (findings []Finding) {
	if layer.Time == nil || len(layer.Properties) > 0 {
		return nil
	}
	field := "time"
	if layer.Time.Optional {
		field = "storage.temporalColumn"
	}
	for _, name := range layer.Time.Columns() {
		if !isTimeColumn(name, columns) {
			findings = append(findings, Finding{
				Field: field, Code: CodeProperty, Warning: layer.Time.Optional, Topic: "time " + name,
				Message: fmt.Sprintf("found no column %q of the type date or datetime, so datetime cannot select by it", name),
			})
		}
	}
	return findings
}

func isTimeColumn(name string, columns []model.Property) bool {
	return slices.ContainsFunc(columns, func(p model.Property) bool { return p.Name == name && datasetinfo.IsTimeType(p.Type) })
}
