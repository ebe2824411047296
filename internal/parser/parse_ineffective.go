package parser

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// IntroducedErrors returns the keys without their intended effect that next has and old lacks, as errors. old may be nil.
func IntroducedErrors(old, next *model.Model) []model.Problem {
	introduced := model.NewProblems(model.OrEmpty(next).Ineffective, model.OrEmpty(old).Ineffective)
	for i := range introduced {
		introduced[i].Severity = model.Error
	}
	return introduced
}

// definition is a layer as one file writes it, with the service object around it if there is one.
type definition struct{ layer, service value }

// list yields the elements of a property that is a list, and reports nothing.
func (v value) list(name string) iter.Seq[value] {
	if member := v.get(name); member.doc != nil && member.kind() == kindArray {
		return member.elements()
	}
	return slices.Values([]value(nil))
}

func definitions(roots ...value) (all []definition) {
	for _, root := range roots {
		for service := range root.list("services") {
			for layer := range service.list("layers") {
				all = append(all, definition{layer, service})
			}
		}
		for layer := range root.list("layers") {
			all = append(all, definition{layer: layer})
		}
	}
	return all
}

// saysPrivate returns the member access of an object if it is "private", or else the zero value.
func saysPrivate(object value) value {
	if access := object.get("access"); isPrivateWord(access) {
		return access
	}
	return value{}
}

func isPrivateWord(v value) bool {
	return v.doc != nil && v.kind() == kindString && strings.EqualFold(v.text(), model.AccessPrivate)
}

// writtenFilter returns the filter of a layer under either of its names, or the zero value.
func writtenFilter(layer value) value {
	for _, filter := range []value{layer.get("filter"), layer.get("query").get("autoFilter").get("cql")} {
		if filter.doc != nil && filter.kind() == kindString && strings.TrimSpace(filter.text()) != "" {
			return filter
		}
	}
	return value{}
}

func (p *parser) ineffective(at value, format string, args ...any) {
	problem := model.Problem{Position: at.position(), Field: at.path(), Severity: model.Warning, Code: model.CodeIneffective, Message: fmt.Sprintf(format, args...)}
	p.problems.add(problem)
	p.model.Ineffective = append(p.model.Ineffective, problem)
}

// checkHidingKeys looks for keys that are valid where they stand, and hide nothing there. It runs on a complete model.
func (p *parser) checkHidingKeys() {
	if !p.clean() || p.metadata.doc == nil {
		return
	}
	layers := model.LayersByID(p.model)
	served := make(map[string]value, len(layers))
	roots := slices.Concat([]value{p.metadata}, p.ownIncludes, p.commonIncludes)
	for _, d := range definitions(roots...) {
		id := idOf(d.layer)
		layer := layers[id]
		switch {
		case layer == nil:
		case served[id].doc != nil: // the common files come last
			p.checkOverride(layer, served[id], d)
		default:
			served[id] = d.layer
			p.checkEmptyList(layer, d.layer)
		}
	}
	p.noteAccessFiles(roots, served)
	p.checkCatalog()
	p.checkUnreadFiles(layers, served)
}

func (p *parser) checkEmptyList(layer *model.Layer, v value) {
	if len(layer.Properties) > 0 {
		return
	}
	for name, member := range v.members() {
		if model.Spelled(string(name), []string{"properties", "fields"}) != "" {
			p.ineffective(member, "an empty list publishes every column of layer %s; list at least one column, or remove the key to publish all", layer.ID)
		}
	}
}

// checkOverride reports what a common layer hides, if the environment's own definition drops it without saying so.
func (p *parser) checkOverride(layer *model.Layer, own value, common definition) {
	access := cmp.Or(saysPrivate(common.layer), saysPrivate(common.service))
	if access.doc != nil && !layer.Private && !own.has("access") {
		p.ineffective(access, `has no effect, because %s overrides layer %s; repeat "access": "private" there, or write "access": "public"`, p.model.Environment, layer.ID)
	}
	if filter := writtenFilter(common.layer); filter.doc != nil && layer.Filter == "" {
		p.ineffective(filter, `has no effect, because %s overrides layer %s; repeat the filter there, or write "filter": "TRUE"`, p.model.Environment, layer.ID)
	}
}

// noteAccessFiles records which file makes each layer private.
func (p *parser) noteAccessFiles(roots []value, served map[string]value) {
	if p.problems.dialect < dialects.PrivateLayers || p.model.FirstPrivateLayer() == nil {
		return
	}
	services := map[string]string{}
	for _, root := range roots {
		for service := range root.list("services") {
			if saysPrivate(service).doc != nil {
				services[idOf(service)] = service.doc.file
			}
		}
	}
	for layer := range p.model.Layers() {
		layer.AccessFile = services[model.Fold(layer.Service)]
		if saysPrivate(served[model.Fold(layer.ID)]).doc != nil {
			layer.AccessFile = layer.Pos.File
		}
	}
}

func (p *parser) checkCatalog() {
	about := p.metadata.get("catalog")
	if about.doc == nil || about.kind() != kindObject || p.model.Settings.Ogc.Private {
		return
	}
	for name, member := range about.members() {
		hidesNothing := member.kind() == kindNull || (member.kind() == kindString && strings.EqualFold(member.text(), model.AccessPublic))
		if advice := hidingAdvice(model.Fold(string(name)), string(member.raw())); advice != "" && !hidesNothing {
			p.ineffective(member, "catalog.%s hides nothing; %s", name, advice)
		}
	}
}

// checkUnreadFiles looks into the JSON and YAML files that the environment does not read.
func (p *parser) checkUnreadFiles(layers map[string]*model.Layer, served map[string]value) {
	for _, name := range slices.Sorted(maps.Keys(p.data)) {
		file, readable := p.files[name]
		isDocument := isYAML(model.Fold(name)) || model.Fold(path.Ext(name)) == ".json"
		if !readable || !isDocument || InDataFolder(p.model.Environment, name) || !mentionsHiding(file.Content) {
			continue
		}
		doc, ok := load(p.cache, file, &problems{dialect: model.NewestDialect}) // its own mistakes do not matter
		if !ok {
			continue
		}
		p.checkUnreadSettings(doc.root())
		for _, d := range definitions(doc.root()) {
			if layer := layers[idOf(d.layer)]; layer != nil {
				p.checkUnreadLayer(layer, served[idOf(d.layer)], d)
			}
		}
	}
}

func mentionsHiding(content []byte) bool {
	lower := bytes.ToLower(content)
	return bytes.Contains(lower, []byte(model.AccessPrivate)) || bytes.Contains(lower, []byte("filter"))
}

func (p *parser) checkUnreadSettings(root value) {
	if p.model.Settings.HasAccess() { // the environment has decided itself
		return
	}
	for _, settings := range []value{root, root.get("settings")} {
		if access := cmp.Or(settings.get("Ogc").get("Access"), settings.get("Ogc:Access")); isPrivateWord(access) {
			p.ineffective(access, "has no effect, because %s is not read; set Ogc.Access in %s", root.doc.file, AppSettingsPath(p.model.Environment))
		}
	}
}

// checkUnreadLayer reports what an unread file hides of a served layer, unless the layer states that key itself.
func (p *parser) checkUnreadLayer(layer *model.Layer, own value, d definition) {
	const format = "has no effect on layer %s, because %s does not read %s; move the key to the layer's definition"
	if access := cmp.Or(saysPrivate(d.layer), saysPrivate(d.service)); access.doc != nil && !layer.Private && !own.has("access") {
		p.ineffective(access, format, layer.ID, p.model.Environment, access.doc.file)
	}
	if filter := writtenFilter(d.layer); filter.doc != nil && layer.Filter == "" {
		p.ineffective(filter, format, layer.ID, p.model.Environment, filter.doc.file)
	}
}
