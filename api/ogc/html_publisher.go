package ogc

import (
	"cmp"
	"fmt"
	"github.com/honua-io/honua-gitops/api/ogc/internal/languagename"
	"net/url"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
)

// pageLanguage is what an HTML page needs to mark the publisher's texts. The portal's own words are English.
type pageLanguage struct {
	locale

	// translated has the texts that come from a translation.
	translated map[string]bool
	// Query keeps the parameter lang in links. ItemsQuery is for links to the features, where a property may have that name.
	Query, ItemsQuery string
	// Choices link to the page in each language.
	Choices []languageChoice
}

type languageChoice struct {
	// Name is the language's own name for itself, such as "Deutsch".
	Tag, Name, Path string
	Current         bool
}

// pageLanguage returns the languages of a page whose document this exchange has made.
func (x *exchange) pageLanguage(query url.Values, properties []model.Property) pageLanguage {
	l := pageLanguage{locale: x.locale, translated: map[string]bool{}}
	if x.documents == nil {
		return l
	}
	l.noteTranslation(x.documents.languages.about.In(l.tag))
	for _, c := range x.cards {
		c.translation.Shared = datasetinfo.SharedColumns{} // cards show no columns, and many layers may share thousands
		l.noteTranslation(c.translation)
	}
	if layer := x.view.layer; layer != nil {
		l.noteTranslation(layer.Definition().Info.In(l.tag))
	}
	isProperty := filtersByLanguage(properties)
	if l.hasParameter {
		l.Query = "?" + url.Values{languageParameter: {query.Get(languageParameter)}}.Encode()
	}
	if !isProperty {
		l.ItemsQuery = l.Query
	}
	cannotChoose := len(l.offered) < 2 || (isProperty && x.at.route == routeItems)
	if cannotChoose {
		return l
	}
	for _, tag := range l.offered {
		query.Set(languageParameter, tag)
		l.Choices = append(l.Choices, languageChoice{Tag: tag, Name: languagename.Of(tag), Path: "?" + query.Encode(), Current: tag == l.tag})
	}
	return l
}

func (l *pageLanguage) noteTranslation(t datasetinfo.Translation) {
	texts := slices.Concat([]string{t.Title, t.Description}, t.Keywords)
	for _, column := range slices.Concat(t.Columns, t.Shared.Columns) {
		texts = append(texts, column.Alias, column.Description)
	}
	for _, text := range texts {
		l.translated[text] = text != ""
	}
}

// Of returns the language of a text of the publisher, or "" if it is not stated.
func (l pageLanguage) Of(text string) string {
	if l.translated[text] {
		return l.tag
	}
	return l.original
}

// Current returns the entry of Choices for the language in which the page is shown. If the publisher does not offer that
// language, it returns a placeholder with an empty Tag.
func (l pageLanguage) Current() languageChoice {
	for _, choice := range l.Choices {
		if choice.Current {
			return choice
		}
	}
	return languageChoice{Name: "Language"}
}

// Parameter returns the value of the parameter lang for forms, or "".
func (l pageLanguage) Parameter() string {
	value, _ := url.QueryUnescape(strings.TrimPrefix(l.Query, "?"+languageParameter+"="))
	return value
}

// LanguageOfHeading returns the language of a title or a breadcrumb, or "" if it is one of the portal's own words.
func (d pageData) LanguageOfHeading(text string) string {
	namesFeature := d.Route == routeItem && text == d.Title && d.Status < 400
	if text == d.Catalog || text == d.Layer || namesFeature {
		return d.Language.Of(text)
	}
	return ""
}

// LanguageOfDescription returns the language of the landing page's introduction.
func (d pageData) LanguageOfDescription() string {
	if d.Description == defaultDescription {
		return ""
	}
	return d.Language.Of(d.Description)
}

// IsPublisherLink reports whether a link of the document comes from the configuration, and so leads to another site.
func (d pageData) IsPublisherLink(href string) bool {
	return slices.ContainsFunc(d.Info.Links, func(l datasetinfo.Link) bool { return l.Href == href })
}

// structuredData returns the catalog or the layer of a page in the vocabulary of schema.org, for search engines. It is nil
// for other pages, and unless the configuration has a key that describes datasets.
func (x *exchange) structuredData() object {
	if x.documents == nil || x.status >= 400 {
		return nil
	}
	about := x.about()
	switch {
	case x.at.route == routeLanding && about.Info != nil:
		data := x.creativeWork("DataCatalog", x.base, *about.Info, about.Terms)
		data["name"] = cmp.Or(about.Title, defaultTitle)
		setText(data, "description", about.Description)
		return data
	case x.at.route == routeCollection && (about.Info != nil || !x.view.layer.Definition().Info.IsZero()):
		return x.dataset(cmp.Or(about.Title, defaultTitle))
	}
	return nil
}

func (x *exchange) dataset(catalogTitle string) object {
	layer := x.localized(x.view.layer.Definition())
	at := collectionURL(x.base, layer.ID)
	data := x.creativeWork("Dataset", at, layer.Info, layer.Terms)
	data["name"] = titleOf(layer)
	data["includedInDataCatalog"] = object{"@type": "DataCatalog", "name": catalogTitle, "url": x.base}
	setText(data, "description", layer.Description)
	if keywords := layer.Keywords(); len(keywords) > 0 {
		data["keywords"] = keywords
	}
	if box := boxOf(x.view.layer); box != nil {
		half := len(box) / 2
		corners := fmt.Sprintf("%f %f %f %f", box[1], box[0], box[half+1], box[half])
		data["spatialCoverage"] = object{"@type": "Place", "geo": object{"@type": "GeoShape", "box": corners}}
	}
	if intervals := intervalsOf(x.view.layer); len(intervals) > 0 {
		open := new("..")
		data["temporalCoverage"] = *cmp.Or(intervals[0][0], open) + "/" + *cmp.Or(intervals[0][1], open)
	}
	var downloads []object
	for _, f := range x.h.offers.items {
		if f.isDownload() {
			downloads = append(downloads, object{"@type": "DataDownload", "encodingFormat": f.mediaType, "contentUrl": at + "/items?f=" + f.name})
		}
	}
	data["distribution"] = downloads
	return data
}

// creativeWork returns the members that a catalog and a dataset have in common.
func (x *exchange) creativeWork(kind, at string, info datasetinfo.Info, terms model.Terms) object {
	data := object{"@context": "https://schema.org", "@type": kind, "url": at}
	setText(data, "inLanguage", x.locale.tag)
	setText(data, "license", terms.License.URL)
	setText(data, "creditText", terms.Attribution)
	if c := info.Contact; c != nil {
		point := object{"@type": "ContactPoint"}
		setText(point, "name", c.Name)
		setText(point, "email", c.Email)
		setText(point, "telephone", c.Phone)
		setText(point, "url", c.URL)
		publisher := object{"@type": "Organization", "contactPoint": point}
		setText(publisher, "name", cmp.Or(c.Organization, c.Name))
		data["publisher"] = publisher
	}
	return data
}
