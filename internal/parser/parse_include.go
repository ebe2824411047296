package parser

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/glob"
)

// includePatterns reads the property include, and returns its patterns from the root of the configuration.
func (p *parser) includePatterns() (patterns []string) {
	list := p.metadata.get("include")
	if list.doc == nil || p.problems.dialect < dialects.Includes {
		return nil
	}
	list.mustAccessDialect("include")
	for v := range list.elements() {
		name := path.Clean(v.text())
		switch {
		case v.kind() != kindString:
		case !isRelative(name) || strings.HasPrefix(name, dataFolder):
			v.fail(model.CodeInvalid, "must be a path like layers/*.yaml, in the folder of the environment or in %s, and outside their folders data", model.CommonFolder)
		case p.admitPattern(v, name):
			places := p.candidatePaths(name)
			if !glob.IsPattern(name) && p.files[places[0]].Path == "" && p.files[places[1]].Path == "" {
				v.fail(model.CodeDangling, "there is neither %s nor %s", places[0], places[1])
			}
			patterns = append(patterns, places...)
		}
	}
	return patterns
}

// openIncludes reads the included files as documents, and returns the patterns that name them.
func (p *parser) openIncludes() (patterns []string) {
	patterns = p.includePatterns()
	if len(patterns) == 0 {
		return nil
	}
	wanted := glob.NewSet(patterns...)
	for _, name := range slices.Sorted(maps.Keys(p.data)) {
		file, readable := p.files[name]
		if !readable || InDataFolder(p.model.Environment, name) {
			continue
		}
		if !wanted.Match(name) {
			p.warnOfEnding(name, wanted)
			continue
		}
		delete(p.data, name)
		doc, ok := load(p.cache, file, &p.problems)
		switch {
		case !ok:
			p.complete = false
		case strings.HasPrefix(name, model.CommonFolder):
			p.commonIncludes = append(p.commonIncludes, doc.root())
		default:
			p.ownIncludes = append(p.ownIncludes, doc.root())
		}
	}
	p.model.Files = slices.DeleteFunc(p.model.Files, func(f model.FileDigest) bool { return p.data[f.Path].Path == "" })
	return patterns
}

// warnOfEnding names a file that would be included with the other ending of YAML.
func (p *parser) warnOfEnding(name string, wanted *glob.Set) {
	stem := strings.TrimSuffix(name, path.Ext(name))
	if isYAML(model.Fold(name)) && (wanted.Match(stem+".yaml") || wanted.Match(stem+".yml")) {
		p.problems.add(model.Problem{
			File: name, Severity: model.Warning, Code: model.CodeNoEffect, Message: "is not read, because include names files with another ending",
		})
	}
}

func (p *parser) includedDataSources(roots []value, taken map[string]model.Position, shared bool) {
	for i, root := range roots {
		if list := root.get("datasources"); list.doc != nil {
			p.model.DataSources = slices.Grow(p.model.DataSources, len(roots)-i)
			p.dataSources(list, taken, shared)
		}
	}
}

// readIncludes reads the services of the included files. The common ones come last, when it is known which of their
// layers the environment replaces.
func (p *parser) readIncludes() {
	flat := p.flat
	p.flat = false
	for _, root := range p.ownIncludes {
		p.readInclude(root)
	}
	p.ownLayers = p.layers
	p.layers = map[string]model.Position{}
	for _, root := range p.commonIncludes {
		p.readInclude(root)
	}
	p.flat = flat
	for i := range p.model.Services {
		service := &p.model.Services[i]
		service.Title = cmp.Or(service.Title, service.ID)
	}
}

func (p *parser) readInclude(root value) {
	clear(p.services) // an id may come again in another file
	known := []string{"services", "datasources"}
	for name, v := range root.fields(known) {
		switch {
		case name == "services":
			for element := range v.elements() {
				p.service(element)
			}
		case name != "": // data sources were read before
		case model.Spelled(v.name(), p.known.metadata) != "":
			v.fail(model.CodeUnsupported, "is read in metadata.json only; an included file has services and datasources")
		default:
			p.extra(v, known)
		}
	}
}

// hasInclude reports whether metadata.json can leave services and layers to other files.
func (p *parser) hasInclude() bool {
	return p.problems.dialect >= dialects.Includes && p.metadata.has("include")
}

// isIncluded reports whether a service or a layer stands in an included file.
func (p *parser) isIncluded(v value) bool { return v.doc != p.metadata.doc }

// isReplaced reports whether a layer is a common one whose id the environment has too.
func (p *parser) isReplaced(layer value) bool {
	if len(p.ownLayers) == 0 {
		return false
	}
	_, own := p.ownLayers[idOf(layer)]
	if own {
		p.uniqueID(layer.get("id"), p.layers, "layer")
	}
	return own
}

// idOf returns the folded id of an object, or "". It reports nothing.
func idOf(v value) string {
	if at := v.find("id"); at > 0 && v.doc.nodes[at].kind == kindString {
		return model.Fold(string(v.doc.text(at)))
	}
	return ""
}

// mergeService merges a later definition of the same service into s. Values that s already has take precedence.
func mergeService(s *model.Service, later model.Service) {
	s.Title = cmp.Or(s.Title, later.Title)
	s.Description = cmp.Or(s.Description, later.Description)
	s.Terms = inheritTerms(s.Terms, later.Terms)
	s.Info = s.Info.Or(later.Info)
	if later.Extra != nil {
		maps.Copy(later.Extra, s.Extra)
		s.Extra = later.Extra
	}
	if len(s.Layers) == cap(s.Layers) { // append grows a long list by a quarter, and layers are large
		s.Layers = slices.Grow(s.Layers, len(s.Layers))
	}
	for _, layer := range later.Layers {
		// a licence stays with the layers for which it was written
		layer.Service = s.ID
		layer.Terms = inheritTerms(layer.Terms, later.Terms)
		s.Layers = append(s.Layers, layer)
	}
}
