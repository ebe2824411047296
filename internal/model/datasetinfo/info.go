// Package datasetinfo has the values with which a publisher describes a catalog, a service or a layer: contact, links,
// translations and time columns. Package parser reads them, and api/ogc shows them.
package datasetinfo

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
)

// Info describes a catalog, a service or a layer. Its lists may be shared, and must not be changed.
type Info struct {
	// Language is the BCP 47 tag of all untranslated texts. Only a catalog has one.
	Language string   `json:",omitempty"`
	Contact  *Contact `json:",omitempty"`
	Links    []Link   `json:",omitempty"`
	// Translations are sorted by language.
	Translations []Translation `json:",omitempty"`
}

// Contact is who answers questions about the data. Each field may be empty.
type Contact struct {
	Name, Organization, Email, Phone, URL string
}

// Link is a link to a related resource. Its URL has the scheme http, https or mailto.
type Link struct {
	Href  string `json:"href"`
	Rel   string `json:"rel"`
	Type  string `json:"type"`
	Title string `json:"title"`
	// Hreflang is the language of the resource. Earlier dialects decode links as JSON, and must not read it.
	Hreflang string `json:"-"`
}

// Translation has the texts of one language. An empty text is not translated.
type Translation struct {
	Language, Title, Description string
	Keywords                     []string
	Columns                      []ColumnText
	// Shared holds the translated column aliases and descriptions that a layer inherits from its service. They apply to
	// each column that has no entry in Columns.
	Shared SharedColumns `json:",omitzero"`
}

// SharedColumns holds a service's translated column aliases and descriptions, which all layers of the service share by
// reference. Copying or encoding them for each layer would take memory proportional to layers × columns. The JSON
// encoding therefore contains only Digest, a hash of Columns.
type SharedColumns struct {
	Digest  string
	Columns []ColumnText `json:"-"`
}

// Defaults holds the metadata that layers inherit from their service.
type Defaults struct {
	service Info
	// columns[i] holds the column aliases and descriptions of service.Translations[i].
	columns []SharedColumns
}

// Defaults returns what layers inherit from the service that i describes.
func (i Info) Defaults() Defaults {
	d := Defaults{service: i}
	for _, t := range i.Translations {
		digest := sha256.New()
		_ = json.NewEncoder(digest).Encode(t.Columns) // encoding strings cannot fail
		d.columns = append(d.columns, SharedColumns{Digest: hex.EncodeToString(digest.Sum(nil)), Columns: t.Columns})
	}
	return d
}

// ColumnText has the translated texts of one column.
type ColumnText struct {
	Name, Alias, Description string
}

// OrZero returns the value of a pointer that may be nil.
func (i *Info) OrZero() Info {
	if i == nil {
		return Info{}
	}
	return *i
}

// IsZero reports whether nothing is stated.
func (i Info) IsZero() bool {
	return i.Language == "" && i.Contact == nil && len(i.Links) == 0 && len(i.Translations) == 0
}

// Or takes each part that i lacks from another description of the same object.
func (i Info) Or(other Info) Info {
	i.Contact = cmp.Or(i.Contact, other.Contact)
	if i.Links == nil {
		i.Links = other.Links
	}
	if i.Translations == nil {
		i.Translations = other.Translations
	}
	return i
}

// Inherit returns a layer's description with the contact, the links and the column texts of its service.
func (i Info) Inherit(defaults Defaults) Info {
	service := defaults.service
	i.Contact = cmp.Or(i.Contact, service.Contact)
	if len(service.Links) > 0 {
		i.Links = slices.Concat(i.Links, service.Links)
	}
	if len(service.Translations) == 0 {
		return i
	}
	i.Translations = slices.Clone(i.Translations)
	for n, shared := range service.Translations {
		at, found := i.search(shared.Language)
		if !found {
			i.Translations = slices.Insert(i.Translations, at, Translation{Language: shared.Language})
		}
		i.Translations[at].Shared = defaults.columns[n]
	}
	return i
}

// In returns the translation into a language, or the zero value.
func (i Info) In(language string) Translation {
	if at, found := i.search(language); found {
		return i.Translations[at]
	}
	return Translation{}
}

func (i Info) search(language string) (int, bool) {
	return slices.BinarySearchFunc(i.Translations, language, func(t Translation, tag string) int {
		return cmp.Compare(t.Language, tag)
	})
}

// Languages returns the languages of the translations.
func (i Info) Languages() []string {
	var tags []string
	for _, t := range i.Translations {
		tags = append(tags, t.Language)
	}
	return tags
}

// Column returns the texts of a column, or the zero value.
func (t Translation) Column(name string) ColumnText {
	for _, texts := range [][]ColumnText{t.Columns, t.Shared.Columns} {
		if at := slices.IndexFunc(texts, func(c ColumnText) bool { return c.Name == name }); at >= 0 {
			return texts[at]
		}
	}
	return ColumnText{}
}
