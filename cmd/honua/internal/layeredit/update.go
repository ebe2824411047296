package layeredit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
)

// columnEdit is a change of a layer's list of columns.
type columnEdit struct {
	// renamed maps old column names to new ones. The other maps are keyed by the new names.
	renamed map[string]string
	removed map[string]bool
	retyped map[string]string
	// options has the dateOptions that change, with their new values. An empty value removes the key.
	options   map[string][]columnOption
	added     []model.Property
	sentences []string
}

// Update edits a layer's definition to match its current data and the given settings, in each file that defines the
// layer. If an existing setting no longer fits the data, such as an idColumn that is gone, Update detects a new value.
//
// In the layer's column list, Update renames the columns that were renamed in the data, removes those that are gone,
// and changes types that no longer fit. It adds only the columns in `columns.Add`. A layer without a column list
// publishes every column, and Update writes a list of these columns.
func (e *Editor) Update(ctx context.Context, id string, given Settings, columns Columns) ([]Result, error) {
	files := map[string][]byte{}
	var results []Result
	var updates []*update
	for _, environment := range e.environments {
		layer, served := e.models[environment].Layer(id)
		if !served {
			continue
		}
		u, err := e.prepareUpdate(ctx, environment, layer, given, columns)
		if err != nil {
			return nil, fmt.Errorf("%s, in %s: %w", layer.Pos, environment, err)
		}
		updates = append(updates, u)
		if err := e.writeSource(files, u); err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(results, func(r Result) bool { return r.File == layer.Pos.File }); i >= 0 {
			if !slices.Equal(results[i].Changes, u.result.Changes) {
				return nil, fmt.Errorf("environments share %s, but the data of %s need other changes; name the environment that counts with -e", layer.Pos.File, environment)
			}
			continue
		}
		if err := e.writeLayer(files, u); err != nil {
			return nil, err
		}
		contacts, err := e.contactWarnings(ctx, u.newSource, &u.found)
		if err != nil {
			return nil, err
		}
		u.result.Warnings = append(u.result.Warnings, contacts...)
		results = append(results, u.result)
	}
	if len(results) == 0 {
		return nil, e.noSuchLayer(id)
	}
	return results, e.apply(ctx, files, results, id, func(after configuration) error {
		if err := e.verifyUpdates(after, updates); err != nil {
			return fmt.Errorf("nothing is changed, because %w", err)
		}
		return nil
	})
}

func (e *Editor) noSuchLayer(id string) error {
	return fmt.Errorf("there is no layer %q in %s; `honua layer list` shows the layers", id, strings.Join(e.environments, ", "))
}

// update is what has to be written for a layer in one environment.
type update struct {
	*subject

	changes []change
	columns columnEdit
	result  Result
	// newSource and found describe the data after the update.
	newSource model.DataSource
	found     inspection
}

func (e *Editor) prepareUpdate(ctx context.Context, environment string, layer model.Layer, given Settings, columns Columns) (*update, error) {
	s, wanted, err := e.subjectOf(ctx, environment, layer, given)
	if err != nil {
		return nil, err
	}
	source, found, settings, err := e.settle(ctx, s, wanted)
	if err != nil {
		return nil, e.questionsOfUpdate(ctx, s, given, err)
	}
	renames, err := e.findRenames(ctx, s, source, &found, columns)
	if err != nil {
		return nil, err
	}
	if renamed := renames[wanted["idColumn"]]; renamed != "" && !given.has("idColumn") {
		found.Layer.IDColumn = renamed
		settings["idColumn"] = renamed
		wanted["idColumn"] = renamed
	}
	u := &update{subject: s}
	unlisted := found
	found, u.columns, err = e.compare(ctx, source, found, layer.Properties, columns.Add, renames)
	if err != nil {
		return nil, err
	}
	found.Layer.ID = settings["id"]
	found.keys = unlisted.keys
	found.rowNumbers = unlisted.rowNumbers
	if settings["idColumn"] != wanted["idColumn"] { // the column is gone
		found.chooseID()
		settings["idColumn"] = found.Layer.IDColumn
	}
	found.warnOfNumberedIDs()
	if given.has("access") { // the layer states it, whatever its service and its environment say
		s.before["access"] = ""
	}
	u.newSource = source
	u.found = found
	u.changes = changesOf(s.before, settings)
	u.result = found.result(layer.Pos.File)
	for _, c := range u.changes {
		u.result.Changes = append(u.result.Changes, c.String())
		keepsIDs := c.to != "" && renames[c.from] == c.to
		if c.key == "id" || (c.key == "idColumn" && !keepsIDs) {
			u.result.Warnings = append(u.result.Warnings, "with another "+c.key+", links to the features break")
		}
	}
	u.result.Changes = append(u.result.Changes, u.columns.sentences...)
	u.result.Warnings = append(u.result.Warnings, lostTextWarnings(layer, u.columns, u.result.Listable)...)
	u.result.Warnings = append(u.result.Warnings, unfollowedWarnings(layer, e.serviceInfo(environment, layer), renames)...)
	return u, nil
}

func (e *Editor) serviceInfo(environment string, layer model.Layer) datasetinfo.Info {
	services := e.models[environment].Services
	at := slices.IndexFunc(services, func(s model.Service) bool { return s.ID == layer.Service })
	if at < 0 {
		return datasetinfo.Info{}
	}
	return services[at].Info
}

// writeSource makes the changes of the data source. Making them twice changes nothing.
func (e *Editor) writeSource(files map[string][]byte, u *update) error {
	for _, c := range u.changes {
		if !slices.Contains(sourceKeys(), c.key) {
			continue
		}
		if err := e.edit(files, u.source.Pos.File, func(d document) ([]byte, error) { return d.set(sourceList, u.source.ID, c.key, c.to) }); err != nil {
			return err
		}
	}
	return nil
}

func (e *Editor) writeLayer(files map[string][]byte, u *update) error {
	edits := u.columns.edits(u.layer.ID)
	for _, c := range u.changes {
		switch {
		case c.key == "service":
			edits = append(edits, func(d document) ([]byte, error) { return d.move(u.layer.ID, c.to) })
		case slices.Contains(layerKeys(), c.key):
			edits = append(edits, func(d document) ([]byte, error) { return d.set(layerList, u.layer.ID, c.key, c.to) })
		}
	}
	for _, edit := range edits {
		if err := e.edit(files, u.layer.Pos.File, edit); err != nil {
			return err
		}
	}
	return nil
}

// edits returns the edits to the layer's document, in the order in which they must be applied.
func (c columnEdit) edits(layer string) (edits []func(document) ([]byte, error)) {
	for _, from := range slices.Sorted(maps.Keys(c.renamed)) {
		edits = append(edits, func(d document) ([]byte, error) { return d.renameColumn(layer, from, c.renamed[from]) })
	}
	for _, name := range slices.Sorted(maps.Keys(c.removed)) {
		edits = append(edits, func(d document) ([]byte, error) { return d.renameColumn(layer, name, "") })
	}
	if len(c.sentences) > 0 {
		edits = append(edits, func(d document) ([]byte, error) { return d.editColumns(layer, c) })
	}
	for _, name := range slices.Sorted(maps.Keys(c.options)) {
		for _, option := range c.options[name] {
			edits = append(edits, func(d document) ([]byte, error) { return d.setInColumn(layer, name, option.key, option.value) })
		}
	}
	return edits
}

// record notes how a column changes. `listed` is the column as the layer lists it, and `now` is the column as it must
// be listed to fit the data. `now.Type` is empty if the column is gone.
func (c *columnEdit) record(listed, now model.Property) {
	say := func(format string, args ...any) { c.sentences = append(c.sentences, fmt.Sprintf(format, args...)) }
	if now.Type == "" {
		c.removed[listed.Name] = true
		say("%s is removed", listed.Name)
		return
	}
	if now.Name != listed.Name {
		say("%s is renamed to %s", listed.Name, now.Name)
	}
	if now.Type != listed.Type {
		c.retyped[now.Name] = now.Type
		say("%s changes from %s to %s", now.Name, listed.Type, now.Type)
	}
	for i, option := range dateOptions(now) {
		if option != dateOptions(listed)[i] {
			c.options[now.Name] = append(c.options[now.Name], option)
		}
	}
	if now.Format != listed.Format {
		say("the format of %s changes from %s to %s", now.Name, cmp.Or(listed.Format, "none"), cmp.Or(now.Format, "none"))
	}
	if now.Epoch != listed.Epoch && now.Epoch != "" {
		say("%s is read from %s since 1970", now.Name, now.Epoch)
	}
}

// compare returns the edit that a list of columns needs, and the layer after it. found is the layer without the list.
func (e *Editor) compare(
	ctx context.Context, source model.DataSource, found inspection, listed []model.Property, wanted []string, renames map[string]string,
) (inspection, columnEdit, error) {
	edit := columnEdit{renamed: renames, removed: map[string]bool{}, retyped: map[string]string{}, options: map[string][]columnOption{}}
	layer := found.Layer
	layer.Properties = nil
	renamed := slices.Clone(listed)
	for i, p := range listed {
		renamed[i].Name = cmp.Or(renames[p.Name], p.Name)
	}
	fitted, err := e.fitColumns(ctx, source, &found, renamed)
	if err != nil {
		return found, edit, err
	}
	for i, now := range fitted {
		edit.record(listed[i], now)
		if now.Type != "" {
			layer.Properties = append(layer.Properties, now)
		}
	}
	if len(listed) == 0 {
		wanted = append(model.PropertyNames(found.listable()), wanted...)
	}
	for _, name := range wanted {
		column, err := found.column(name)
		if err != nil {
			return found, edit, err
		}
		isListed := func(p model.Property) bool { return servedName(source, p.Name) == column.Name }
		if slices.ContainsFunc(layer.Properties, isListed) {
			continue
		}
		if reason := whyUnlistable(name, model.PropertyNames(layer.Properties)); reason != "" {
			return found, edit, errors.New(reason)
		}
		if len(listed) > 0 { // else it is published already, with the detected type
			column = found.forListing(column)
		}
		layer.Properties = append(layer.Properties, column)
		edit.added = append(edit.added, column)
		edit.sentences = append(edit.sentences, name+" is added")
	}
	if len(listed) > 0 && len(layer.Properties) == 0 {
		return found, edit, fmt.Errorf("none of the listed columns is left, and an empty list would publish all; name one of %q with --column", model.PropertyNames(found.Columns))
	}
	found, err = e.inspect(ctx, source, layer)
	return found, edit, cmp.Or(err, found.refusal(), found.publicID())
}
