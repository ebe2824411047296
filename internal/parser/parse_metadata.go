package parser

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// openMetadata reads metadata.json as a document: from dialects.Lenient on it may also hold data sources and server settings,
// which are read before the services.
func (p *parser) openMetadata() {
	root, present, ok := p.open(MetadataPath(p.model.Environment))
	if !present {
		p.problems.add(model.Problem{
			File: MetadataPath(p.model.Environment), Message: "the file is required, but missing", Code: model.CodeMissing,
		})
	}
	if !ok {
		p.complete = p.complete && !(present && p.problems.dialect >= dialects.Lenient)
		return
	}
	p.metadata = root
	if root.lenient() && (root.has("layers") || root.has("catalog") || root.has("folders")) {
		p.flat = true
		root.need("Honua.Server's own format of metadata.json")
	}
}

// serviceParts has the properties of a service that apply to all its layers.
type serviceParts struct {
	index      int    // of the service in the model
	dataSource value  // dataSourceId, which holds for layers that name none
	hidden     string // why nothing of it is served; empty if it is
	source     string // the id that dataSourceId names, once it is resolved
	resolved   bool
}

// readMetadata reads services and layers.
func (p *parser) readMetadata() {
	root := p.metadata
	if root.doc == nil {
		return
	}
	if !p.hasInclude() {
		root.require("services")
	}
	var services, layers value
	for name, v := range root.fields(p.known.metadata) {
		switch name {
		case "services":
			services = v
		case "layers":
			layers = v
		case "dataSources", "server", "include": // they were read before
		default:
			if strings.EqualFold(v.name(), "catalog") && p.describesDatasets() { // readAbout and readCatalogInfo read it
				p.setExtra(v.doc.file, v.store(p.model.Extra[v.doc.file]))
			} else {
				p.extra(v, p.known.metadata)
			}
		}
	}
	if services.doc != nil {
		for element := range services.elements() {
			p.service(element)
		}
	}
	if layers.doc != nil {
		for element := range layers.elements() {
			p.topLayer(element)
		}
	}
	p.readIncludes()
	p.hide()
}

// service reads a service with the layers that stand in it, and adds it to the model as long as there is no error.
func (p *parser) service(v value) {
	s := model.Service{Pos: v.position(), Terms: p.terms(v)}
	if p.flat || p.isIncluded(v) || p.hasInclude() {
		v.require("id")
	} else {
		v.require("id", "title", "layers")
	}
	parts := &serviceParts{index: len(p.model.Services)}
	earlier := p.parts[idOf(v)]
	if earlier != nil {
		parts.index = earlier.index
		parts.hidden = earlier.hidden
	}
	var layers value
	for name, member := range v.fields(p.known.service) {
		switch name {
		case "id":
			s.ID = p.uniqueID(member, p.services, "service")
			if s.ID != "" {
				p.parts[model.Fold(s.ID)] = parts
			}
		case "title":
			s.Title = p.title(member)
		case "description":
			s.Description = member.text()
		case "layers":
			layers = member
		case "license", "attribution": // terms reads them
		case "access":
			p.serviceAccess(v, member)
		case "dataSourceId":
			parts.dataSource = member
			member.need("dataSourceId")
		case "enabled":
			parts.hide(member, member.boolean(), "enabled is false")
			s.Extra = member.store(s.Extra)
		case "ogc":
			p.serviceOgc(member, parts)
			s.Extra = member.store(s.Extra)
		default:
			if p.readsKey(member, infoKeys()...) {
				s.Extra = member.store(s.Extra)
			} else {
				s.Extra = p.keep(member, s.Extra, p.known.service)
			}
		}
	}
	s.Info = p.info(v, translatable{keys: []string{"properties"}}) // readers do not see the title of a service
	dropEffective(s.Extra, s.Info)
	if s.Title == "" && p.flat {
		s.Title = s.ID
	}
	if layers.doc != nil {
		s.Layers = p.layersOf(layers, parts)
	}
	for i := range s.Layers {
		s.Layers[i].Service = s.ID
	}
	switch {
	case !p.clean():
	case earlier != nil:
		mergeService(&p.model.Services[parts.index], s)
	default:
		p.model.Services = append(p.model.Services, s)
	}
}

// hide records that a service is not served.
func (s *serviceParts) hide(v value, shown bool, because string) {
	if !shown && v.kind() == kindBoolean {
		v.must(because)
		s.hidden = because
		v.warn(model.CodeHidden, "the service and its layers are not served")
	}
}

// layersOf reads a list of layers.
func (p *parser) layersOf(v value, of *serviceParts) []model.Layer {
	var layers []model.Layer
	if p.clean() {
		layers = make([]model.Layer, 0, min(v.count(), 1<<16))
	}
	for element := range v.elements() {
		if p.isReplaced(element) {
			continue
		}
		if layer, hidden := p.layer(element, of); p.clean() && !hidden {
			layers = append(layers, layer)
		}
	}
	return layers
}

// topLayer reads a layer that names its service, as Honua.Server's format has it.
func (p *parser) topLayer(v value) {
	v.require("serviceId")
	of := &serviceParts{index: -1}
	if id := v.get("serviceId"); id.doc != nil && id.expectKind(kindString) {
		if known := p.parts[model.Fold(id.text())]; known != nil {
			of = known
		} else {
			id.fail(model.CodeDangling, "there is no service %s%s", excerpt.Quote(id.text()), spelling.Suggest(id.text(), p.serviceIDs()))
		}
	}
	layer, hidden := p.layer(v, of)
	if !p.clean() || hidden {
		return
	}
	service := &p.model.Services[of.index]
	layer.Service = service.ID
	service.Layers = append(service.Layers, layer)
}

// serviceIDs returns ids to compare a wrong one with, but not too many.
func (p *parser) serviceIDs() []string {
	var ids []string
	for id := range p.parts {
		ids = append(ids, id)
		if len(ids) == 200 {
			break
		}
	}
	slices.Sort(ids)
	return ids
}

// hide removes the services that are not served from the model.
func (p *parser) hide() {
	if !p.clean() {
		return
	}
	hidden := map[int]bool{}
	for _, parts := range p.parts {
		if parts.hidden != "" {
			hidden[parts.index] = true
		}
	}
	if len(hidden) == 0 {
		return
	}
	var shown []model.Service
	for i, service := range p.model.Services {
		if hidden[i] {
			p.disabled = append(p.disabled, service.Layers...)
		} else {
			shown = append(shown, service)
		}
	}
	p.model.Services = shown
}

// uniqueID reads an id. If another object has it already, regardless of case, the problem names that object.
func (p *parser) uniqueID(v value, taken map[string]model.Position, what string) string {
	id := p.id(v)
	if id == "" {
		return ""
	}
	if first, duplicate := taken[model.Fold(id)]; duplicate {
		v.fail(model.CodeDuplicateID, "the %s id %q is already used at %s (ids are compared case-insensitively)", what, id, first)
		return id
	}
	taken[model.Fold(id)] = v.position()
	return id
}

// id reads an id; "" if it is none.
func (p *parser) id(v value) string {
	if !v.expectKind(kindString) {
		return ""
	}
	id := v.text()
	if !model.ValidID(id) {
		v.fail(model.CodeInvalid, "%s is not a valid id: up to %d letters, digits, '.', '_', '-', beginning with a letter, a digit or '_'",
			excerpt.Quote(id), model.MaxIDBytes)
		return ""
	}
	return id
}

// title reads a text that must not be empty.
func (p *parser) title(v value) string {
	title := v.text()
	if title == "" && v.kind() == kindString {
		v.fail(model.CodeInvalid, "must not be empty")
	}
	return title
}
