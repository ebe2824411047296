package layeredit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// columnEdit is a change of a layer's list of columns.
type columnEdit struct {
	removed   map[string]bool
	retyped   map[string]string
	added     []catalog.Property
	sentences []string
}

// Update makes the list of a layer's columns fit its data, in each file that defines it. It removes columns that are gone,
// changes types that no longer fit, and adds only the given columns. A layer without a list gets one with what it publishes.
func (e *Editor) Update(ctx context.Context, id string, columns []string) ([]Result, error) {
	files := map[string][]byte{}
	var results []Result
	for _, environment := range e.environments {
		layer, served := e.models[environment].Layer(id)
		if !served {
			continue
		}
		source, _ := e.models[environment].DataSource(layer.DataSource)
		found, edit, err := e.compare(ctx, source, layer, columns)
		if err != nil {
			return nil, fmt.Errorf("%s, in %s: %w", layer.Pos, environment, err)
		}
		if i := slices.IndexFunc(results, func(r Result) bool { return r.File == layer.Pos.File }); i >= 0 {
			if !slices.Equal(results[i].Changes, edit.sentences) {
				return nil, fmt.Errorf("environments share %s, but the data of %s have other columns; name the environment that counts with -e", layer.Pos.File, environment)
			}
			continue
		}
		result := found.result(layer.Pos.File)
		result.Changes = edit.sentences
		if len(edit.sentences) > 0 {
			if err := e.edit(files, result.File, func(d document) ([]byte, error) { return d.editColumns(layer.ID, edit) }); err != nil {
				return nil, err
			}
			if e.only != "" && strings.HasPrefix(result.File, "environments/common/") {
				result.Warnings = append(result.Warnings, "the other environments that include this file get the same changes")
			}
		}
		results = append(results, result)
	}
	if len(results) == 0 {
		return nil, fmt.Errorf("there is no layer %q in %s", id, strings.Join(e.environments, ", "))
	}
	return results, e.apply(ctx, files, results)
}

// compare returns the edit that a layer needs, and the layer after it.
func (e *Editor) compare(ctx context.Context, source catalog.DataSource, layer catalog.Layer, wanted []string) (inspection, columnEdit, error) {
	edit := columnEdit{removed: map[string]bool{}, retyped: map[string]string{}}
	listed := layer.Properties
	layer.Properties = nil
	found, err := e.inspect(ctx, source, layer)
	if err := cmp.Or(err, found.refusal()); err != nil {
		return found, edit, err
	}
	for _, p := range listed {
		now, err := e.typeNow(ctx, source, layer, &found, p)
		switch {
		case err != nil:
			return found, edit, err
		case now == "":
			edit.removed[p.Name], edit.sentences = true, append(edit.sentences, p.Name+" is removed")
			continue
		case now != p.Type:
			edit.sentences = append(edit.sentences, fmt.Sprintf("%s changes from %s to %s", p.Name, p.Type, now))
			edit.retyped[p.Name], p.Type = now, now
		}
		layer.Properties = append(layer.Properties, p)
	}
	if len(listed) == 0 {
		wanted = append(names(found.listable()), wanted...)
	}
	for _, name := range wanted {
		column, err := found.column(name)
		if err != nil {
			return found, edit, err
		}
		if !slices.ContainsFunc(layer.Properties, func(p catalog.Property) bool { return p.Name == name }) {
			layer.Properties, edit.added, edit.sentences = append(layer.Properties, column), append(edit.added, column), append(edit.sentences, name+" is added")
		}
	}
	if len(listed) > 0 && len(layer.Properties) == 0 {
		return found, edit, fmt.Errorf("none of the listed columns is left, and an empty list would publish all; name one of %q with --column", names(found.Columns))
	}
	found, err = e.inspect(ctx, source, layer)
	return found, edit, cmp.Or(err, found.refusal())
}

// typeNow returns the listed type of a column while its values fit it, otherwise the detected one, or "" if the column is gone.
func (e *Editor) typeNow(ctx context.Context, source catalog.DataSource, layer catalog.Layer, found *inspection, listed catalog.Property) (string, error) {
	detected, _ := found.column(listed.Name)
	goneFromFile := detected.Type == "" && source.Type != catalog.TypePostgreSQL && found.Count > 0
	if detected.Type == listed.Type || goneFromFile {
		return detected.Type, nil
	}
	layer.Properties = []catalog.Property{listed}
	tried, err := e.inspect(ctx, source, layer)
	if errors.Is(err, dataset.ErrInvalid) || slices.ContainsFunc(tried.Findings, func(f geo.Finding) bool { return !f.Warning }) {
		return detected.Type, nil
	}
	return listed.Type, err
}
