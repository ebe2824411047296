package model

import "github.com/honua-io/honua-gitops/internal/model/datasetinfo"

// Terms say under which licence data may be used, and who has to be credited. Layers inherit each of the two from their
// service, and services from the catalog.
type Terms struct {
	License     License
	Attribution string // plain text
}

// License is zero if the files name none.
type License struct {
	Name string // an SPDX id, any other name, or the URL again
	URL  string // of its text, with http or https; empty if it is not known
}

// String returns the name, and the URL if that says more.
func (l License) String() string {
	if l.URL == "" || l.URL == l.Name {
		return l.Name
	}
	return l.Name + " (" + l.URL + ")"
}

// About is what the property catalog of metadata.json says about all services.
type About struct {
	Title, Description string
	Terms              Terms
	// Info is nil if the catalog states no language, contact, links or translations.
	Info *datasetinfo.Info `json:",omitempty"`
}
