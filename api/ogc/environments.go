package ogc

import (
	"net/http"
	"net/url"
	"slices"
)

// otherEnvironments returns the landing pages of the other environments in which the visitor may read a layer. page is the
// response that the visitor gets.
func (x *exchange) otherEnvironments(page http.ResponseWriter, prefix string) (found []crumb) {
	if x.h.config.Mount != "" || x.at.route != routeLanding { // a preview has only one
		return nil
	}
	for _, name := range x.h.config.Listed() {
		if name == x.at.environment {
			continue
		}
		public, services := x.h.audiences(name)
		if public || (len(services) > 0 && x.readsAny(page, name, services)) {
			found = append(found, crumb{name, prefix + "/environments/" + url.PathEscape(name) + "/ogc"})
		}
	}
	return found
}

// audiences returns whether an environment serves a public layer, and the services that have private ones.
func (h *Handler) audiences(environment string) (public bool, services []string) {
	current, release, served := h.config.Registry.Current(environment)
	if !served {
		return false, nil
	}
	defer release()
	restrictions, known := h.config.Restrictions(environment, current.Digest())
	if !known {
		return false, nil
	}
	documents := h.documentCacheOf(current, restrictions)
	return len(documents.private) < len(current.Layers()), documents.services
}

// readsAny reports whether the visitor may read one of the private services of another environment. That makes the page
// depend on the visitor.
func (x *exchange) readsAny(page http.ResponseWriter, environment string, services []string) bool {
	header := x.w.Header()
	if x.documents != nil {
		header["Vary"] = x.documents.varyByReader
	}
	reader, err := x.identify()
	identified := err == nil && reader != nil
	if identified || len(page.Header()["Set-Cookie"]) > 0 {
		header.Set("Cache-Control", noStore)
	}
	return identified && slices.ContainsFunc(services, func(service string) bool { return reader.Reads(environment, service) })
}

// isUnknown reports whether the environment of an address, which is not served, is not expected to be served either.
func (h *Handler) isUnknown(at target) bool {
	if h.config.Deleted != nil && h.config.Deleted(at.environment) {
		return true
	}
	return !at.isStandard() && !slices.Contains(h.config.Environments, at.environment)
}
