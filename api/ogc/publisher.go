package ogc

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
)

// contact is a contact as OGC API - Records (OGC 20-004r1) writes it.
type contact struct {
	Name         string         `json:"name,omitempty"`
	Organization string         `json:"organization,omitempty"`
	Emails       []contactValue `json:"emails,omitempty"`
	Phones       []contactValue `json:"phones,omitempty"`
	Links        []link         `json:"links,omitempty"`
}

type contactValue struct {
	Value string `json:"value"`
}

func contactsOf(c *datasetinfo.Contact) []contact {
	if c == nil {
		return nil
	}
	shown := contact{Name: c.Name, Organization: c.Organization}
	if c.Email != "" {
		shown.Emails = []contactValue{{c.Email}}
	}
	if c.Phone != "" {
		shown.Phones = []contactValue{{c.Phone}}
	}
	if c.URL != "" {
		shown.Links = []link{{Href: c.URL, Rel: "about", Type: typeHTML}}
	}
	return []contact{shown}
}

// publisherLinks converts the links of a configuration.
func publisherLinks(written []datasetinfo.Link) (links []link) {
	for _, l := range written {
		links = append(links, link{Href: l.Href, Rel: l.Rel, Type: l.Type, Title: l.Title, Hreflang: l.Hreflang})
	}
	return links
}

// addPublisher adds the contact and the terms of service to the info object of an OpenAPI document. `tag` is the
// document's language.
func addPublisher(info object, about datasetinfo.Info, tag string) {
	if c := about.Contact; c != nil {
		shown := object{}
		setText(shown, "name", cmp.Or(c.Name, c.Organization))
		setText(shown, "email", c.Email)
		setText(shown, "url", c.URL)
		info["contact"] = shown
	}
	if terms := termsIn(about.Links); len(terms) > 0 {
		info["termsOfService"] = bestLink(terms, tag, about.Language).Href
	}
}

func isTermsLink(l datasetinfo.Link) bool { return l.Rel == "terms-of-service" }

func termsIn(links []datasetinfo.Link) []datasetinfo.Link {
	return slices.DeleteFunc(slices.Clone(links), func(l datasetinfo.Link) bool { return !isTermsLink(l) })
}

// withCatalogTerms appends the catalog's terms of service to a layer's links, unless the layer has its own terms.
func (x *exchange) withCatalogTerms(links []datasetinfo.Link) []datasetinfo.Link {
	if slices.ContainsFunc(links, isTermsLink) {
		return links
	}
	return slices.Concat(links, termsIn(x.documents.languages.about.Links))
}

// bestLink picks a link by language. It prefers a link in the wanted language, then one in the original language, and
// otherwise returns the first link. A link without hreflang is taken to be in the original language.
func bestLink(links []datasetinfo.Link, wanted, original string) datasetinfo.Link {
	languages := make([]string, len(links))
	for i, l := range links {
		languages[i] = cmp.Or(l.Hreflang, original)
	}
	best := lookUpLanguage(wanted+","+original, "", languages)
	return links[max(slices.Index(languages, best), 0)]
}
