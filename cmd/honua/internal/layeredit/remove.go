package layeredit

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/honua-io/honua-gitops/internal/model"
)

// Removal describes a layer that was removed.
type Removal struct {
	ID string `json:"id"`
	// Environments served it.
	Environments []string `json:"environments"`
	// Files were edited or deleted.
	Files []string `json:"files"`
	// DataSources were removed with it.
	DataSources []string     `json:"datasources,omitempty"`
	SideEffects []SideEffect `json:"sideEffects,omitempty"`
	Warnings    []string     `json:"warnings,omitempty"`
}

// Remove deletes each definition of a layer, overrides included, and the data sources of files that only it used. Data
// files stay. It refuses if an environment that was not asked for would lose the layer.
func (e *Editor) Remove(ctx context.Context, id string) (Removal, error) {
	r := Removal{ID: id, Environments: []string{}}
	for _, environment := range e.environments {
		if serves(e.models[environment], id) {
			r.Environments = append(r.Environments, environment)
		}
	}
	err := e.transact(func(tx *transaction) error { return e.remove(ctx, tx, &r) })
	return r, err
}

func (e *Editor) remove(ctx context.Context, tx *transaction, r *Removal) error {
	used := map[string]bool{}
	after, err := tx.removeAll(ctx, e.configuration, layerList, func(c configuration) (found []entry) {
		for _, environment := range e.environments {
			if layer, defined := c.definition(environment, r.ID); defined {
				used[layer.DataSource] = true
				found = append(found, entry{layer.Pos.File, layer.ID})
			}
		}
		return found
	})
	switch {
	case err != nil:
		return err
	case len(used) == 0:
		return e.noSuchLayer(r.ID)
	}
	for _, c := range e.layerChanges(after) {
		if !slices.Contains(e.environments, c.environment) {
			return fmt.Errorf("nothing is changed, because %s would lose %s too; leave out -e, or override the layer in %s with `enabled: false`",
				c.environment, c.id, e.only)
		}
	}
	after, err = tx.removeAll(ctx, after, sourceList, func(c configuration) []entry {
		unused := e.unusedSources(c, used)
		for _, source := range unused {
			if !slices.Contains(r.DataSources, source.id) {
				r.DataSources = append(r.DataSources, source.id)
			}
		}
		return unused
	})
	if err != nil {
		return err
	}
	r.Files = tx.changed()
	r.Warnings = tx.unverified()
	r.SideEffects = e.sideEffects(after, func(c layerChange) bool { return strings.EqualFold(c.id, r.ID) })
	return tx.deleteEmptyFiles(ctx)
}

// entry is a layer or a data source in a file.
type entry struct{ file, id string }

// removeAll removes entries of a list until no more are found, because removing an override uncovers the common entry.
func (tx *transaction) removeAll(ctx context.Context, c configuration, list string, find func(configuration) []entry) (configuration, error) {
	for found := find(c); len(found) > 0; found = find(c) {
		files := map[string][]byte{}
		for i, one := range found {
			if slices.Contains(found[:i], one) {
				continue
			}
			if err := tx.editor.edit(files, one.file, func(d document) ([]byte, error) { return d.remove(list, one.id) }); err != nil {
				return c, err
			}
		}
		var err error
		c, err = tx.write(ctx, files)
		if err != nil {
			return c, err
		}
	}
	return c, nil
}

// unusedSources returns those of the candidates that name files of the repository, and that no layer needs.
func (e *Editor) unusedSources(c configuration, candidates map[string]bool) (unused []entry) {
	for _, environment := range e.environments {
		for _, source := range c.models[environment].DataSources {
			if !candidates[source.ID] || source.Path == "" {
				continue
			}
			reads := func(environment string) bool {
				return slices.ContainsFunc(c.defined[environment], func(l model.Layer) bool { return strings.EqualFold(l.DataSource, source.ID) })
			}
			neededElsewhere := isCommon(source.Pos.File) && (len(e.failures) > 0 || slices.ContainsFunc(c.valid(), reads))
			if !reads(environment) && !neededElsewhere {
				unused = append(unused, entry{source.Pos.File, source.ID})
			}
		}
	}
	return unused
}

// deleteEmptyFiles deletes the changed files in a layers folder that say nothing any more.
func (tx *transaction) deleteEmptyFiles(ctx context.Context) error {
	for _, name := range tx.changed() {
		content, err := tx.root.ReadFile(name)
		if err != nil {
			return err
		}
		if inLayers, _ := path.Match("environments/*/"+includePattern, name); !inLayers || !isEmpty(content) {
			continue
		}
		if _, err := tx.write(ctx, map[string][]byte{name: nil}); err == nil {
			continue
		}
		if _, err := tx.write(ctx, map[string][]byte{name: content}); err != nil { // an include names the file
			return err
		}
	}
	return nil
}

// isEmpty reports whether a file has nothing but empty lists and the ids of services.
func isEmpty(content []byte) bool {
	var file struct {
		DataSources [0]any
		Services    []struct {
			ID     string
			Layers [0]any
		}
	}
	decoder := yaml.NewDecoder(bytes.NewReader(content))
	decoder.KnownFields(true)
	return decoder.Decode(&file) == nil
}
