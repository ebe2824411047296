package parser

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

func inheritTerms(t, inherited model.Terms) model.Terms {
	return model.Terms{License: cmp.Or(t.License, inherited.License), Attribution: cmp.Or(t.Attribution, inherited.Attribution)}
}

// readAbout reads the catalog, and passes its terms and those of services on.
func (p *parser) readAbout() {
	if p.problems.dialect < dialects.Terms {
		return
	}
	about := p.metadata.get("catalog")
	p.model.About = model.About{Title: caption(about.get("title")), Description: caption(about.get("description")), Terms: p.terms(about)}
	for s := range p.model.Services {
		service := &p.model.Services[s]
		service.Terms = inheritTerms(service.Terms, p.model.About.Terms)
		for i := range service.Layers {
			service.Layers[i].Terms = inheritTerms(service.Layers[i].Terms, service.Terms)
		}
	}
}

// terms reads license and attribution of a layer, a service or the catalog.
func (p *parser) terms(v value) model.Terms {
	if p.problems.dialect < dialects.Terms {
		return model.Terms{}
	}
	return model.Terms{License: license(v.get("license")), Attribution: caption(v.get("attribution"))}
}

// caption reads a text for readers. Anything else is only a warning, because earlier dialects accept it.
func caption(v value) string {
	if v.doc == nil {
		return ""
	}
	if v.kind() != kindString {
		v.warn(model.CodeNoEffect, "is not shown: it must be %s, not %s%s", kindString, v.kind(), v.quoteHint(kindString))
		return ""
	}
	v.needDialect(dialects.Terms, v.name())
	return strings.TrimSpace(v.text())
}

// spdxID matches the form of SPDX ids: a name with a version, or one of the usual ids without. Words such as
// "proprietary" have no page to link to.
var spdxID = lazyregexp.New(`^([A-Za-z][A-Za-z0-9]*(-[A-Za-z0-9]+)*-[0-9][A-Za-z0-9.-]*|MIT|ISC|0BSD|Unlicense|CC-PDDC|WTFPL|Zlib)$`)

// license reads an SPDX id, an address, or an object with name and url, as Honua.Server has it.
func license(v value) model.License {
	var l model.License
	if v.doc != nil && v.kind() == kindObject {
		l = model.License{Name: caption(v.get("name")), URL: caption(v.get("url"))}
	} else {
		l.Name = caption(v)
	}
	l.Name = cmp.Or(l.Name, l.URL)
	switch {
	case l.Name == "" || isWebAddress(l.URL):
	case isWebAddress(l.Name):
		l.URL = l.Name
	case spdxID().MatchString(l.Name) && !strings.HasPrefix(l.Name, "LicenseRef-"):
		l.URL = "https://spdx.org/licenses/" + l.Name + ".html"
	default:
		l.URL = ""
		v.warn(model.CodeNoEffect, "is shown without a link; write an SPDX id, such as CC-BY-4.0, or a URL that begins with https://")
	}
	return l
}

func isWebAddress(text string) bool {
	address, err := url.Parse(text)
	if err != nil || address.Host == "" || strings.ContainsAny(text, ` <>"`) {
		return false
	}
	return address.Scheme == "https" || address.Scheme == "http"
}
