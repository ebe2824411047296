package parser

import (
	"cmp"
	"net/mail"
	"net/url"
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// The keys in this file are not in the lists of names.go. Earlier dialects keep them with any value, even null, and a
// configuration in which they have no effect has to keep its dialect.

func infoKeys() []string    { return []string{"contact", "links", "translations"} }
func contactKeys() []string { return []string{"name", "organization", "email", "phone", "url"} }
func linkKeys() []string    { return []string{"href", "rel", "type", "title", "hreflang"} }

// LayerInfoKeys returns the keys that describe a layer as a dataset.
func LayerInfoKeys() []string { return append(infoKeys(), "time", "crs") }

// describesDatasets reports whether the dialect reads the keys of this file.
func (p *parser) describesDatasets() bool { return p.problems.dialect >= dialects.DatasetInfo }

// readsKey reports whether a member is one of some keys that describe a dataset, and the dialect reads them.
func (p *parser) readsKey(member value, keys ...string) bool {
	return p.describesDatasets() && model.Spelled(member.name(), keys) != ""
}

// info reads contact, links and translations of an object.
func (p *parser) info(v value, of translatable) datasetinfo.Info {
	if !p.describesDatasets() {
		return datasetinfo.Info{}
	}
	return datasetinfo.Info{
		Contact:      p.contact(v.get("contact")),
		Links:        p.links(v.get("links")),
		Translations: p.translations(v.get("translations"), of),
	}
}

// layerInfo reads the keys that describe a layer, once its columns are known.
func (p *parser) layerInfo(v value, l *model.Layer) {
	if !p.describesDatasets() {
		return
	}
	l.Info = p.info(v, translatable{keys: []string{"title", "description", "keywords", "properties"}, columns: l.Properties})
	l.Time = p.time(v, l)
	l.CRS = additionalCRS(v.get("crs"), l.SRID)
	dropEffective(l.Extra, l.Info)
	if len(l.CRS) > 0 {
		dropKey(l.Extra, "crs")
	}
	if l.Time != nil {
		dropKey(l.Extra, "time")
		dropKey(l.Extra, TemporalColumnKey)
	}
}

// dropEffective removes the keys that have an effect from the unknown properties of their object.
func dropEffective[V any](extra map[string]V, info datasetinfo.Info) {
	if info.Contact != nil {
		dropKey(extra, "contact")
	}
	if info.Links != nil {
		dropKey(extra, "links")
	}
	if info.Translations != nil {
		dropKey(extra, "translations")
	}
}

func dropKey[V any](extra map[string]V, key string) {
	for name := range extra {
		if strings.EqualFold(name, key) {
			delete(extra, name)
		}
	}
}

// readCatalogInfo reads what describes the catalog, and passes the descriptions of the catalog and the services on.
func (p *parser) readCatalogInfo() {
	if !p.describesDatasets() {
		return
	}
	about := p.metadata.get("catalog")
	info := p.info(about, translatable{keys: []string{"title", "description"}})
	if tag := about.get("language"); tag.doc != nil && tag.expectKind(kindString) {
		tag.needDialect(dialects.DatasetInfo, "language")
		info.Language = languageTag(tag, tag.node().start, tag.text())
	}
	if first := p.firstTranslations; first.doc != nil && !about.has("language") {
		first.warn(model.CodeMissing, "set catalog.language to the language of the untranslated texts; without it, readers who prefer "+
			"that language may get a translation")
	}
	if about.doc != nil && isUsable(about, kindObject) {
		p.ignoreOthers(about, append(infoKeys(), "title", "description", "license", "attribution", "language", "id", "version")...)
	}
	if !info.IsZero() {
		p.model.About.Info = &info
	}
	for s := range p.model.Services {
		service := &p.model.Services[s]
		service.Info.Contact = cmp.Or(service.Info.Contact, info.Contact)
		defaults := service.Info.Defaults()
		for i := range service.Layers {
			service.Layers[i].Info = service.Layers[i].Info.Inherit(defaults)
		}
	}
}

// isUsable reports whether a value is present and has a kind. Another kind is only a warning, because earlier dialects accept it.
func isUsable(v value, wanted kind) bool {
	if v.doc == nil {
		return false
	}
	if v.kind() != wanted {
		v.warn(model.CodeNoEffect, "is left out: it must be %s, not %s%s", wanted, v.kind(), v.quoteHint(wanted))
	}
	return v.kind() == wanted
}

// optionalText returns a string without the white space around it, or "".
func optionalText(v value) string {
	if !isUsable(v, kindString) {
		return ""
	}
	return strings.TrimSpace(v.text())
}

func (p *parser) contact(v value) *datasetinfo.Contact {
	if !isUsable(v, kindObject) {
		return nil
	}
	p.ignoreOthers(v, contactKeys()...)
	c := datasetinfo.Contact{
		Name: optionalText(v.get("name")), Organization: optionalText(v.get("organization")),
		Email: optionalText(v.get("email")), Phone: optionalText(v.get("phone")), URL: optionalText(v.get("url")),
	}
	if c.Email != "" && !isEmailAddress(c.Email) {
		v.get("email").warn(model.CodeNoEffect, "is left out: %s is not an email address", excerpt.Quote(c.Email))
		c.Email = ""
	}
	if c.URL != "" && !isWebAddress(c.URL) {
		v.get("url").warn(model.CodeNoEffect, "is left out: the URL must begin with https:// or http://")
		c.URL = ""
	}
	if c == (datasetinfo.Contact{}) {
		return nil
	}
	v.needDialect(dialects.DatasetInfo, "contact")
	checkContact(v, c)
	return &c
}

// internationalPhone matches a phone number as the schema of OGC API - Records requires it.
var internationalPhone = lazyregexp.New(`^\+[1-9]\d{3,14}$`)

// checkContact warns if a contact is not valid in OGC API - Records. Honua still serves it as written, but
// strict clients may refuse it.
func checkContact(v value, c datasetinfo.Contact) {
	if c.Name == "" && c.Organization == "" {
		v.warn(model.CodeMissing, "needs a name or an organization to be valid in OGC API - Records")
	}
	if c.Phone != "" && !internationalPhone().MatchString(c.Phone) {
		v.get("phone").warn(model.CodeInvalid, "is not valid in OGC API - Records; write a plus, the country code and the digits, like +41446681800")
	}
}

// isEmailAddress reports whether a text is a bare address that means the same in a mailto URL.
func isEmailAddress(text string) bool {
	address, err := mail.ParseAddress(text)
	return err == nil && address.Address == text && !strings.ContainsAny(text, "?#%&")
}

func (p *parser) links(v value) (links []datasetinfo.Link) {
	if !isUsable(v, kindArray) {
		return nil
	}
	for element := range v.elements() {
		if link, ok := p.link(element); ok {
			links = append(links, link)
		}
	}
	if links != nil {
		v.needDialect(dialects.DatasetInfo, "links")
	}
	return links
}

func (p *parser) link(v value) (link datasetinfo.Link, ok bool) {
	if !isUsable(v, kindObject) {
		return link, false
	}
	p.ignoreOthers(v, linkKeys()...)
	link = datasetinfo.Link{
		Href: optionalText(v.get("href")), Rel: optionalText(v.get("rel")),
		Type: optionalText(v.get("type")), Title: optionalText(v.get("title")),
	}
	if !strings.Contains(link.Rel, ":") { // GDAL would take describedBy, in this spelling, for the schema of the features
		link.Rel = strings.ToLower(link.Rel)
	}
	switch {
	case link.Href == "" || link.Rel == "":
		v.warn(model.CodeNoEffect, "is left out: a link needs href and rel")
		return link, false
	case !isLinkTarget(link.Href):
		v.get("href").warn(model.CodeNoEffect, "the link is left out: its URL must begin with https://, http:// or mailto:")
		return link, false
	case strings.ContainsFunc(link.Rel, unicode.IsSpace):
		v.get("rel").warn(model.CodeNoEffect, "the link is left out: write one link for each relation")
		return link, false
	case isServerRelation(link.Rel):
		v.get("rel").warn(model.CodeNoEffect, "the link is left out: the server writes the relation %s itself; use related", excerpt.Quote(link.Rel))
		return link, false
	}
	if written := optionalText(v.get("hreflang")); written != "" {
		link.Hreflang = canonicalLanguage(written)
		if link.Hreflang == "" {
			v.get("hreflang").warn(model.CodeNoEffect, "is left out: %s", unknownLanguage(written))
		}
	}
	return link, true
}

func isLinkTarget(text string) bool {
	target, err := url.Parse(text)
	if err != nil {
		return false
	}
	isWeb := target.Scheme == "https" || target.Scheme == "http"
	return (isWeb && target.Host != "") || (target.Scheme == "mailto" && target.Opaque != "")
}

// isServerRelation reports whether clients follow a relation to find the data. Such a link would lead them to another server.
func isServerRelation(rel string) bool {
	rel = strings.ToLower(rel)
	if strings.Contains(rel, "opengis.net/def/rel/ogc/") {
		rel = path.Base(rel)
	}
	if compact, isCURIE := strings.CutPrefix(rel, "[ogc-rel:"); isCURIE {
		rel = strings.TrimSuffix(compact, "]")
	}
	return slices.Contains([]string{
		"self", "alternate", "items", "item", "collection", "data", "conformance", "service", "service-desc",
		"next", "prev", "previous", "first", "last", "start",
		"queryables", "sortables", "schema", "tilesets-vector", "tiling-scheme", "tiling-schemes", "geodata",
	}, rel)
}

// additionalCRS reads the EPSG codes of the key crs, without those that the layer offers anyway.
func additionalCRS(v value, srid int) (codes []int) {
	if !isUsable(v, kindArray) {
		return nil
	}
	for element := range v.elements() {
		written := string(element.raw())
		if element.kind() == kindString {
			written = element.text()
		}
		code := crsCode(written)
		switch {
		case code == 0:
			element.warn(model.CodeNoEffect, "is left out: %s is not a known CRS; write it like 4258 or EPSG:4258", excerpt.Quote(written))
		case len(codes) == maxAdditionalCRS:
			element.warn(model.CodeNoEffect, "this CRS and all later ones are left out: a layer is limited to %d", maxAdditionalCRS)
			return codes
		case code != 4326 && code != 3857 && code != srid && !slices.Contains(codes, code):
			v.needDialect(dialects.DatasetInfo, "crs")
			codes = append(codes, code)
		}
	}
	return codes
}

// maxAdditionalCRS limits the list crs of a layer.
const maxAdditionalCRS = 100
