package planning

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// keyDigits is the length of the digests that refusals have of a layer. Clusters store them.
const keyDigits = 12

// part is one of the things of which a version consists: a layer, a service, the settings or the policy. Gates and refusals
// both look at a version in these parts. The zero value is one that the version lacks.
type part struct {
	layer  *model.Layer
	source *model.DataSource
	// values are those of a part that is no layer.
	values []any
	// tables are those of the version. Only format12Digests follows them, because holds were never stored with others.
	tables pinned.Tables
}

// parts returns the parts of a version by name. That of a layer is its id in lower case, and the others have a space.
func (v Version) parts() map[string]part {
	parts := map[string]part{}
	if v.Model == nil {
		return parts
	}
	settings := v.Model.Settings
	settings.Sources = nil
	settings.Overridden = nil
	parts[fsm.SettingsComponent] = part{values: []any{settings, v.Model.About}}
	if len(v.Policy) > 0 {
		parts[policyComponent] = part{values: []any{string(v.Policy)}}
	}
	for _, service := range v.Model.Services {
		service.Layers = nil
		parts[servicePrefix+model.Fold(service.ID)] = part{values: []any{service}}
	}
	for _, l := range layersWithSources(v.Model) {
		source := cmp.Or(l.source, &model.DataSource{})
		parts[model.Fold(l.layer.ID)] = part{layer: l.layer, source: source, tables: v.Tables}
	}
	return parts
}

func (p part) exists() bool { return p.layer != nil || p.values != nil }

// definition returns a digest of everything but the data files. It leaves out what a new dialect can change without an edit.
func (p part) definition() string {
	if !p.exists() {
		return ""
	}
	if p.layer == nil {
		return Digest(p.values...)
	}
	s := p.source
	return Digest(aspect.Only(*p.layer, aspect.All&^aspect.Import), s.Type, s.ConnectionString, s.Options, s.Capture)
}

// files returns the data files.
func (p part) files() []model.DataFile {
	switch {
	case p.source == nil || p.source.Data.SHA256 == "":
		return nil
	case len(p.source.Files) > 0:
		return p.source.Files
	}
	return []model.DataFile{p.source.Data}
}

func (p part) equal(other part) bool {
	if p.layer != nil && other.layer != nil && aspect.Changed(p.layer, other.layer)|aspect.Changed(p.source, other.source) == aspect.None {
		return true // this is much cheaper than the digests
	}
	return slices.Equal(p.files(), other.files()) && p.definition() == other.definition()
}

// sources returns the keys of the files or the table that a layer reads. A table is known by its name alone, because each
// environment has a database of its own.
func (p part) sources() (keys []string) {
	for _, file := range p.files() {
		keys = append(keys, key(file.Path))
	}
	if p.layer != nil && len(keys) == 0 {
		keys = append(keys, key(strings.TrimPrefix(model.Fold(p.layer.Table), "public."), p.fileOnNodes()))
	}
	return keys
}

// fileOnNodes returns the path of a file that is not in the repository, or "".
func (p part) fileOnNodes() string {
	if p.source.Type == model.TypePostgreSQL {
		return ""
	}
	return p.source.ConnectionString
}

// changedFiles returns the keys of the contents that are new since an earlier part, and of the paths that are gone.
func (p part) changedFiles(earlier part) (keys []string) {
	gone := map[string]model.DataFile{}
	for _, file := range earlier.files() {
		gone[file.Path] = file
	}
	for _, file := range p.files() {
		if gone[file.Path] != file {
			keys = append(keys, key(file.SHA256))
		}
		delete(gone, file.Path)
	}
	for _, path := range slices.Sorted(maps.Keys(gone)) {
		keys = append(keys, key(path))
	}
	return keys
}

func key(values ...any) string { return Digest(values...)[:keyDigits] }

// changedParts returns the sorted names of the parts that differ.
func changedParts(before, after map[string]part) (names []string) {
	all := maps.Clone(before)
	maps.Copy(all, after)
	for name := range all {
		if !before[name].equal(after[name]) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
