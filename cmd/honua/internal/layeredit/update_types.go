package layeredit

import (
	"context"
	"errors"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
)

// fitColumns returns each listed column unchanged if its values still fit its type, and otherwise with a type that fits
// them. A column that is gone has no type.
func (e *Editor) fitColumns(ctx context.Context, source model.DataSource, found *inspection, listed []model.Property) ([]model.Property, error) {
	fitted := slices.Clone(listed)
	var trials []model.Property
	for i, p := range listed {
		detected, _ := found.column(p.Name)
		switch {
		case detected.Type == "" && source.Type != model.TypePostgreSQL && found.Count > 0:
			fitted[i] = detected
		case detected.Type != p.Type:
			fitted[i] = found.withLikelyEpoch(p)
			trials = append(trials, fitted[i])
		}
	}
	misfits, err := e.findMisfits(ctx, source, found.Layer, trials)
	if err != nil {
		return nil, err
	}
	for i, p := range listed {
		if !slices.Contains(misfits, p.Name) {
			continue
		}
		detected, _ := found.column(p.Name)
		fitting := found.forListing(detected)
		now := &fitted[i]
		now.Type = fitting.Type
		now.Epoch = fitting.Epoch
		now.Format = fitting.Format
		if now.Type != "datetime" || now.Epoch != "" {
			now.TimeZone = ""
		}
	}
	return fitted, nil
}

// withLikelyEpoch keeps a listed date a date if the export now has Unix times.
func (i *inspection) withLikelyEpoch(listed model.Property) model.Property {
	epoch, looksLikeEpoch := i.epochs[listed.Name]
	if !looksLikeEpoch || !datasetinfo.IsTimeType(listed.Type) {
		return listed
	}
	now := listed
	now.Epoch = epoch.Unit
	now.Format = ""
	now.TimeZone = ""
	if listed.Epoch == "" && listed.Type == "date" {
		now.Type = epoch.Type
	}
	return now
}

// findMisfits returns the names of the columns for which a node would refuse the layer if it listed only that one. One
// import of a file tries them all. An import fails at its first bad value, so the columns are then bisected.
func (e *Editor) findMisfits(ctx context.Context, source model.DataSource, layer model.Layer, columns []model.Property) ([]string, error) {
	layer.Properties = columns
	switch len(columns) {
	case 0:
		return nil, nil
	case 1:
		tried, err := e.inspect(ctx, source, layer)
		isRefused := errors.Is(err, dataset.ErrInvalid) || tried.refusal() != nil
		if isRefused {
			return model.PropertyNames(columns), nil
		}
		return nil, err
	}
	retypesID := slices.Contains(model.PropertyNames(columns), layer.IDColumn) // its type matters to the checks of the others
	if source.Data.Path != "" && !retypesID {
		misfits, err := e.findMisfitsAtOnce(ctx, source, layer)
		if !errors.Is(err, dataset.ErrInvalid) {
			return misfits, err
		}
	}
	first, err := e.findMisfits(ctx, source, layer, columns[:len(columns)/2])
	if err != nil {
		return nil, err
	}
	second, err := e.findMisfits(ctx, source, layer, columns[len(columns)/2:])
	return append(first, second...), err
}

func (e *Editor) findMisfitsAtOnce(ctx context.Context, source model.DataSource, layer model.Layer) (misfits []string, err error) {
	x, err := e.indexes.Open(ctx, dataset.SpecOf(source, &layer))
	if err != nil {
		return nil, err
	}
	defer x.Close()
	for _, column := range layer.Properties {
		alone := layer
		alone.Properties = []model.Property{column}
		if Refusal(x.Check(&alone)) != nil {
			misfits = append(misfits, column.Name)
		}
	}
	return misfits, nil
}
