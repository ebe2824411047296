package ogc

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"golang.org/x/text/language"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// languageParameter overrides the header Accept-Language.
const languageParameter = "lang"

// maxLanguageRanges is how many entries of Accept-Language are read.
const maxLanguageRanges = 32

// languages are those in which a catalog is described.
type languages struct {
	// about describes the catalog. Its language is that of all untranslated texts.
	about datasetinfo.Info
	// ofLayers has the languages of the layers' translations: of private layers by their service, and of public ones under "".
	ofLayers map[string][]string
}

func newLanguages(c *registry.Catalog, private map[*registry.Layer]string) languages {
	l := languages{about: c.Model().About.Info.OrZero(), ofLayers: map[string][]string{}}
	for _, layer := range c.Layers() {
		audience := private[layer]
		for _, t := range layer.Definition().Info.Translations {
			if !slices.Contains(l.ofLayers[audience], t.Language) {
				l.ofLayers[audience] = append(l.ofLayers[audience], t.Language)
			}
		}
	}
	return l
}

// stated reports whether the configuration names any language. If it does not, lang is an unknown parameter.
func (l *languages) stated() bool {
	return l.about.Language != "" || len(l.about.Translations) > 0 || len(l.ofLayers) > 0
}

// locale is the language of one response.
type locale struct {
	// tag is the language of the response, and original that of untranslated texts. They are empty if they are not stated.
	tag, original string
	// offered are the languages in which the sender can get the resource.
	offered []string
	// hasParameter means that the parameter lang names a language, and no value of a property.
	hasParameter bool
	varies       bool
}

// chooseLanguage negotiates the language, once it is known what the sender may see.
func (x *exchange) chooseLanguage(ctx context.Context) {
	known := &x.documents.languages
	if !known.stated() {
		return
	}
	wanted, given := x.params.lookup(languageParameter)
	x.locale.hasParameter = given && !x.hasLanguageProperty(ctx)
	switch x.at.route {
	case routeTile, routeFile, routeConformance, routeMatrixSets, routeMatrixSet: // these resources are the same in all languages
		return
	}
	if !x.locale.hasParameter {
		wanted = strings.Join(x.r.Header["Accept-Language"], ",")
	}
	translated := x.translatedLanguages()
	l := &x.locale
	l.original = known.about.Language
	l.offered = slices.Compact(slices.Sorted(slices.Values(append(translated, l.original))))
	l.offered = slices.DeleteFunc(l.offered, func(tag string) bool { return tag == "" })
	l.tag = cmp.Or(lookUpLanguage(wanted, l.original, l.offered), l.original)
	l.varies = len(translated) > 0
	x.setVary(x.w.Header()["Vary"])
	if l.tag != "" {
		x.w.Header().Set("Content-Language", l.tag)
	}
}

// setVary sets the header Vary, and adds Accept-Language if the resource has translations.
func (x *exchange) setVary(values []string) {
	if x.locale.varies {
		values = []string{values[0] + ", Accept-Language"}
	}
	x.w.Header()["Vary"] = values
}

// hasLanguageProperty reports whether the parameter lang selects features by a property of that name.
func (x *exchange) hasLanguageProperty(ctx context.Context) bool {
	if x.at.route != routeItems && x.at.route != routeTile {
		return false
	}
	definition, err := x.described(ctx, x.view.layer)
	return err != nil || filtersByLanguage(definition.Properties) // the route reports the error
}

func filtersByLanguage(properties []model.Property) bool {
	return slices.ContainsFunc(properties, func(p model.Property) bool { return p.Name == languageParameter && p.Type != "json" })
}

// translatedLanguages returns a new list of the languages into which the resource is translated. Layers that the sender may
// not see do not count.
func (x *exchange) translatedLanguages() []string {
	if layer := x.view.layer; layer != nil {
		return layer.Definition().Info.Languages()
	}
	known := &x.documents.languages
	tags := known.about.Languages()
	if x.at.route == routeLanding && !x.isForPage() { // only the page shows layers
		return tags
	}
	tags = append(tags, known.ofLayers[""]...)
	for _, service := range x.view.readable {
		tags = append(tags, known.ofLayers[service]...)
	}
	return tags
}

// lookUpLanguage returns the offered language tag that best matches an Accept-Language header, or "" if none matches.
func lookUpLanguage(header, original string, offered []string) string {
	for _, wanted := range languageRanges(header) {
		if wanted == "*" {
			return ""
		}
		if tag := bestVariant(wanted, original, offered); tag != "" {
			return tag
		}
	}
	return ""
}

// bestVariant returns the offered language tag that best matches the wanted one, or "" if none has the same language.
// It prefers tags with the same script (writing system) as the wanted tag, so that zh-TW matches zh-Hant. Among those,
// it prefers an exact match, then a prefix of the wanted tag (RFC 4647, 3.4), then `original`, which is the language of
// the publisher's untranslated texts.
func bestVariant(wanted, original string, offered []string) string {
	variants := slices.DeleteFunc(slices.Clone(offered), func(tag string) bool {
		return !strings.EqualFold(primarySubtag(tag), primarySubtag(wanted))
	})
	if len(variants) == 0 {
		return ""
	}
	if len(variants) == 1 { // the common case, which needs no parsing of tags
		return variants[0]
	}
	script := scriptOf(wanted)
	inOtherScript := func(tag string) bool { return scriptOf(tag) != script }
	if readable := slices.DeleteFunc(slices.Clone(variants), inOtherScript); len(readable) > 0 {
		variants = readable
	}
	rank := func(tag string) int {
		switch {
		case strings.HasPrefix(wanted+"-", strings.ToLower(tag)+"-"):
			return len(tag)
		case tag == original:
			return 1
		}
		return 0
	}
	return slices.MaxFunc(variants, func(a, b string) int { return cmp.Compare(rank(a), rank(b)) })
}

func primarySubtag(tag string) string {
	primary, _, _ := strings.Cut(tag, "-")
	return primary
}

// scriptOf returns the script (writing system) of a language tag, such as Hant for zh-Hant. If the tag names no script,
// it returns the most likely one.
func scriptOf(tag string) language.Script {
	script, _ := language.Make(tag).Script()
	return script
}

// languageRanges returns the acceptable ranges of Accept-Language in lower case, the preferred ones first.
func languageRanges(header string) []string {
	const maxRangeBytes = 64
	var names []string
	weights := ranges{}
	for part := range strings.SplitSeq(header, ",") {
		for name, weight := range parseAccept(part) {
			if weight > 0 && len(name) <= maxRangeBytes && weights[name] == 0 {
				names = append(names, name)
				weights[name] = weight
			}
		}
		if len(names) == maxLanguageRanges {
			break
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(weights[b], weights[a]) })
	return names
}

// about returns what the catalog says about itself, in the language of the response.
func (x *exchange) about() model.About {
	about := x.documents.catalog.Model().About
	t := about.Info.OrZero().In(x.locale.tag)
	about.Title = cmp.Or(t.Title, about.Title)
	about.Description = cmp.Or(t.Description, about.Description)
	return about
}

// localized returns the definition of a layer with its texts in the language of the response. It is only for documents: sources
// cache what they derive from a definition.
func (x *exchange) localized(layer *model.Layer) *model.Layer {
	t := layer.Info.In(x.locale.tag)
	if t.Language == "" {
		return layer
	}
	shown := *layer
	shown.Title = cmp.Or(t.Title, layer.Title)
	shown.Description = cmp.Or(t.Description, layer.Description)
	if t.Keywords != nil {
		shown.Extra = withMember(layer.Extra, "keywords", t.Keywords)
	}
	shown.Properties = x.localizedProperties(layer, layer.Properties)
	return &shown
}

// localizedDescription returns the definition of a layer and the description of its features in the language of the response.
func (x *exchange) localizedDescription(layer *registry.Layer, description *geo.Description) (*model.Layer, *geo.Description) {
	shown := *description
	shown.Properties = x.localizedProperties(layer.Definition(), description.Properties)
	return x.localized(layer.Definition()), &shown
}

// localizedProperties returns properties of a layer with their texts in the language of the response.
func (x *exchange) localizedProperties(layer *model.Layer, properties []model.Property) []model.Property {
	t := layer.Info.In(x.locale.tag)
	isDescribed := func(p model.Property) bool { return p.Description != "" }
	if !x.documents.languages.stated() && !slices.ContainsFunc(layer.Properties, isDescribed) {
		return properties
	}
	properties = slices.Clone(properties)
	for i := range properties {
		p := &properties[i]
		// A database describes its columns without the texts of the configuration.
		if at := slices.IndexFunc(layer.Properties, func(listed model.Property) bool { return listed.Name == p.Name }); at >= 0 {
			p.Description = layer.Properties[at].Description
			p.Extra = layer.Properties[at].Extra
		}
		text := t.Column(p.Name)
		p.Description = cmp.Or(text.Description, p.Description)
		if text.Alias != "" {
			p.Extra = withMember(p.Extra, "alias", text.Alias)
		}
	}
	return properties
}

// withMember returns a copy of an object's further keys, in which one has another value.
func withMember[T string | []string](extra map[string]json.RawMessage, name string, value T) map[string]json.RawMessage {
	changed := map[string]json.RawMessage{}
	maps.Copy(changed, extra)
	changed[name], _ = json.Marshal(value) // strings can always be encoded
	return changed
}

// languageLinks returns links to a JSON document in the other languages.
func (x *exchange) languageLinks(href string) (links []link) {
	for _, tag := range x.locale.offered {
		if tag != x.locale.tag {
			links = append(links, link{
				Href: href + "?" + languageParameter + "=" + tag, Rel: "alternate", Type: typeJSON, Hreflang: tag, Title: "This document in " + tag,
			})
		}
	}
	return links
}
