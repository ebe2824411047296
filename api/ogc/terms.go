package ogc

import (
	"cmp"
	"html"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
)

// catalogTitle returns the title of an environment's services.
func (x *exchange) catalogTitle() string {
	return cmp.Or(x.about().Title, "Honua: "+x.documents.catalog.Environment())
}

// licenseLinks returns the link to a licence (OGC 17-069r4, /rec/core/fc-md-license), if it has an address.
func licenseLinks(license model.License) []link {
	if license.URL == "" {
		return nil
	}
	return []link{{Href: license.URL, Rel: "license", Type: typeHTML, Title: license.Name}}
}

// attributionOf returns the attribution for JSON documents. Clients put it into their pages as HTML, so it must not be able to
// begin a tag. All else stays as it is, for clients that show it as text.
func attributionOf(terms model.Terms) string {
	return strings.NewReplacer("<", "&lt;", ">", "&gt;").Replace(terms.Attribution)
}

// creditOf returns attribution and licence as HTML, because TileJSON has one member for both.
func creditOf(terms model.Terms) string {
	license := html.EscapeString(terms.License.Name)
	if terms.License.URL != "" {
		license = `<a href="` + html.EscapeString(terms.License.URL) + `">` + license + "</a>"
	}
	if terms.Attribution != "" && license != "" {
		license = " (" + license + ")"
	}
	return html.EscapeString(terms.Attribution) + license
}

// setText adds a member to a document, unless its text is empty.
func setText(document object, name, text string) {
	if text != "" {
		document[name] = text
	}
}
