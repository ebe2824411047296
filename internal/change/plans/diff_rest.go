package plans

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// policyFolder holds what decides about deployments.
const policyFolder = ".gitops/"

func (d *differ) dataSources(before, after *model.Model) {
	old := model.SourcesByID(before)
	now := model.SourcesByID(after)
	unlisted := map[string]bool{} // the sources of layers without a list of columns
	for _, layer := range model.LayersByID(after) {
		if len(layer.Properties) == 0 {
			unlisted[model.Fold(layer.DataSource)] = true
		}
	}
	for i := range after.DataSources {
		source := &after.DataSources[i]
		subject := subject{kind: KindDataSource, id: source.ID, at: source.Pos}
		earlier, found := old[model.Fold(source.ID)]
		if !found {
			d.added(subject)
			continue
		}
		if earlier.ConnectionString != source.ConnectionString && unlisted[model.Fold(source.ID)] {
			subject.detail = "a layer without properties " + everyColumn(source)
		}
		var fields fieldList
		fields.addIf("id", earlier.ID != source.ID)
		fields.addIf("type", earlier.Type != source.Type)
		fields.addIf("connectionString", earlier.ConnectionString != source.ConnectionString)
		fields.addIf("path", earlier.Data.Path != source.Data.Path)
		was := parser.FileOptionsOf(&earlier.Options)
		for i, option := range parser.FileOptionsOf(&source.Options) {
			if *option.Value != *was[i].Value {
				fields = append(fields, fieldChange{field: option.Name, rule: changeFileOption})
			}
		}
		fields = append(fields, d.captureChanges(earlier, source)...)
		fields.addIf("description", earlier.Description != source.Description)
		fields.extras(earlier.Extra, source.Extra)
		d.modified(subject, append(fields, d.stated[ruleKey{KindDataSource, model.Fold(source.ID)}]...))
	}
	for i := range before.DataSources {
		source := &before.DataSources[i]
		if _, found := now[model.Fold(source.ID)]; !found {
			d.removed(subject{kind: KindDataSource, id: source.ID, at: source.Pos})
		}
	}
}

// settings compares the settings in the files. It leaves out those that no file has.
func (d *differ) settings(before, after model.Settings) {
	old := before.Values()
	now := after.Values()
	// settingChange returns the rule for a setting that is added or removed, which may leave its value as it is.
	settingChange := func(name, change string) string {
		if sameJSON(old[name], now[name]) || (name == model.AccessSetting && before.Ogc.Private == after.Ogc.Private) {
			return changeStated
		}
		return change
	}
	for _, name := range slices.Sorted(maps.Keys(after.Sources)) {
		subject := subject{kind: KindSetting, id: name, at: after.Sources[name]}
		if _, found := before.Sources[name]; !found {
			subject.detail = settingText(name, old[name], now[name])
			d.plan.Added = append(d.plan.Added, subject.item())
			d.judge(subject, settingChange(name, changeAdded), "")
		} else if !sameJSON(old[name], now[name]) {
			d.modified(subject, valueChanges(changeValue, settingValues(name, old[name], now[name])))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(before.Sources)) {
		if _, found := after.Sources[name]; !found {
			subject := subject{kind: KindSetting, id: name, at: before.Sources[name], detail: settingText(name, old[name], now[name])}
			d.plan.Removed = append(d.plan.Removed, subject.item())
			d.judge(subject, settingChange(name, changeRemoved), "")
		}
	}
}

// sameJSON reports whether two values have the same JSON.
func sameJSON(a, b any) bool {
	one, err := json.Marshal(a)
	other, otherErr := json.Marshal(b)
	return err == nil && otherErr == nil && bytes.Equal(one, other)
}

// files compares the digests of other files, and the unknown properties at the top of known ones.
func (d *differ) files(before, after *model.Model) {
	if len(before.DataFiles()) != len(after.DataFiles()) { // files for data are listed by one of the two models only
		before = withoutDataFolders(before)
		after = withoutDataFolders(after)
	}
	old := digests(before.Files)
	now := digests(after.Files)
	for _, file := range after.Files {
		subject := fileSubject(file.Path)
		if sum, found := old[file.Path]; !found {
			d.added(subject)
		} else if sum != file.SHA256 {
			d.modified(subject, []fieldChange{{field: changeContent, rule: changeContent}})
		}
	}
	for _, file := range before.Files {
		if _, found := now[file.Path]; !found {
			d.removed(fileSubject(file.Path))
		}
	}
	paths := map[string]bool{}
	for path := range before.Extra {
		paths[path] = true
	}
	for path := range after.Extra {
		paths[path] = true
	}
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		var fields fieldList
		fields.extras(before.Extra[path], after.Extra[path])
		if i := slices.IndexFunc(fields, func(c fieldChange) bool { return c.field == "catalog" }); i >= 0 && isMetadataFile(d.plan.Environment, path) {
			fields = slices.Replace(fields, i, i+1, catalogChanges(before.Extra[path]["catalog"], after.Extra[path]["catalog"])...)
		}
		// A new dialect reads keys of the catalog that the active version ignores.
		written := after.Extra[path]["catalog"]
		if written != nil && bytes.Equal(written, before.Extra[path]["catalog"]) && !reflect.DeepEqual(before.About.Info, after.About.Info) {
			fields = append(fields, fieldChange{field: "catalog", rule: changeUnknown, detail: "the language, contact, links or translations of the catalog change"})
		}
		d.modified(subject{kind: KindFile, id: path, at: model.Position{File: path}}, fields)
	}
}

// isMetadataFile reports whether `path` names the metadata file of the given environment, in JSON or in YAML.
func isMetadataFile(environment, path string) bool {
	extension, found := strings.CutPrefix(path, strings.TrimSuffix(parser.MetadataPath(environment), ".json"))
	return found && slices.Contains([]string{".json", ".yaml", ".yml"}, extension)
}

// catalogChanges describes a change of the property catalog, which has the risk of any other at the top of a file. Only what
// readers see is shown with its values.
func catalogChanges(old, next []byte) (changes []fieldChange) {
	values := DiffJSON(old, next)
	for _, v := range values {
		if isLabel(v.Field) {
			changes = append(changes, fieldChange{field: "catalog." + v.Field, rule: changeLabel})
		}
		if slices.Contains([]string{"title", "description", "attribution", "license", "license.name", "license.url"}, v.Field) {
			v.Field = "catalog." + v.Field
			changes = append(changes, valueChanges(changeUnknown, []FieldChange{v})...)
		}
	}
	if len(changes) == 0 || len(changes) < len(values) {
		changes = append(changes, fieldChange{field: "catalog", rule: changeUnknown, detail: "catalog changed"})
	}
	return changes
}

func fileSubject(path string) subject {
	if strings.HasPrefix(path, policyFolder) {
		return subject{kind: KindPolicy, id: path, at: model.Position{File: path}}
	}
	return subject{kind: KindFile, id: path, at: model.Position{File: path}}
}

func digests(files []model.FileDigest) map[string]string {
	index := make(map[string]string, len(files))
	for _, file := range files {
		index[file.Path] = file.SHA256
	}
	return index
}

// withoutDataFolders returns the model without the files in folders for data that it only has by their hashes.
func withoutDataFolders(m *model.Model) *model.Model {
	reduced := *m
	reduced.Files = slices.DeleteFunc(slices.Clone(m.Files), func(f model.FileDigest) bool { return parser.InDataFolder(m.Environment, f.Path) })
	return &reduced
}
