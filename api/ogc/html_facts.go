package ogc

import (
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
)

// This file provides the metadata for the summary card on the HTML page of a layer or catalog, such as links, CRSs and
// time period.

// TermsLinks returns the publisher's links to the terms of use.
func (d pageData) TermsLinks() []datasetinfo.Link { return termsIn(d.Info.Links) }

// OtherLinks returns the publisher's links, except those to the terms of use.
func (d pageData) OtherLinks() []datasetinfo.Link {
	return slices.DeleteFunc(slices.Clone(d.Info.Links), isTermsLink)
}

// Systems returns the names of the CRSs in which a layer can be read, beginning with the one in which it is stored.
func (d pageData) Systems() []string {
	var names []string
	offered, _ := d.Document["crs"].([]any)
	for _, uri := range slices.Concat([]any{d.Document["storageCrs"]}, offered) {
		if name := crsLabel(cellText(uri)); name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// periodText formats the first of a layer's temporal intervals, which spans all the others. It returns "" if both ends are open.
func periodText(intervals [][]*string) string {
	if len(intervals) == 0 {
		return ""
	}
	from := dayText(intervals[0][0])
	to := dayText(intervals[0][1])
	switch {
	case from == to:
		return from
	case to == "":
		return "Since " + from
	case from == "":
		return "Until " + to
	}
	return from + " to " + to
}

// dayText formats an RFC 3339 timestamp as a date such as "2 Jan 2006". It returns "" for nil.
func dayText(timestamp *string) string {
	if timestamp == nil {
		return ""
	}
	at, err := time.Parse(time.RFC3339, *timestamp)
	if err != nil {
		return *timestamp
	}
	return at.Format("2 Jan 2006")
}
