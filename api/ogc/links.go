package ogc

import (
	"net/url"
	"slices"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// link is a link object of the standard.
type link struct {
	Href     string `json:"href"`
	Rel      string `json:"rel"`
	Type     string `json:"type,omitempty"`
	Title    string `json:"title,omitempty"`
	Hreflang string `json:"hreflang,omitempty"`
}

func collectionURL(base, id string) string { return base + "/collections/" + url.PathEscape(id) }

// linkList writes a JSON array of links without encoding/json, because every page of features has one.
type linkList struct {
	out []byte
	at  string // URL of the resource; the links of add begin with it
	x   *exchange
}

// beginLinks starts an array of links.
func (x *exchange) beginLinks(out []byte, at string) linkList {
	return linkList{out: append(out, '['), at: at, x: x}
}

// end finishes the array and returns the whole text, with the part before the array.
func (l *linkList) end() []byte { return append(l.out, ']') }

// add writes a link to the requested resource with the parameters of the request, one of them replaced.
func (l *linkList) add(parameter, value, rel, mediaType, title string) {
	l.open()
	// URLs are percent-encoded, so they contain no character that JSON would have to escape.
	l.out = l.x.params.appendWith(append(l.out, l.at...), parameter, value)
	l.close(rel, mediaType, title)
}

// addURL writes a link to another resource.
func (l *linkList) addURL(href, rel, mediaType, title string) {
	l.open()
	l.out = append(l.out, href...)
	l.close(rel, mediaType, title)
}

func (l *linkList) open() {
	if l.out[len(l.out)-1] != '[' {
		l.out = append(l.out, ',')
	}
	l.out = append(l.out, `{"href":"`...)
}

func (l *linkList) close(rel, mediaType, title string) {
	l.out = append(append(l.out, `","rel":"`...), rel...)
	l.out = append(append(l.out, `","type":"`...), mediaType...)
	l.out = appendText(append(l.out, `","title":`...), title)
	l.out = append(l.out, '}')
}

// appendText adds a text as a JSON string.
func appendText(out []byte, text string) []byte {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c == '"' || c == '\\' || c > '~' {
			encoded, err := encode(text)
			if err != nil { // not reached: every text can be encoded
				return append(out, `""`...)
			}
			return append(out, encoded...)
		}
	}
	return append(append(append(out, '"'), text...), '"')
}

// representations adds the self link, in the format of the response, and an alternate for each other format. The self
// link has the parameter f only if the request has it.
func (l *linkList) representations(offers []format, chosen format) {
	l.add("", "", "self", chosen.mediaType, "This document")
	for i, offer := range offers {
		repeated := slices.ContainsFunc(offers[:i], func(f format) bool { return f.mediaType == offer.mediaType })
		if offer.name != chosen.name && !repeated { // one link for each media type
			l.add("f", offer.name, "alternate", offer.mediaType, "This document as "+offer.mediaType)
		}
	}
}

// appendPageLinks adds the links of a page of features: to itself, to the next and previous page, and to its
// collection.
func (x *exchange) appendPageLinks(out []byte, layer *model.Layer, chosen format, q geo.Query, page geo.Page) []byte {
	collection := collectionURL(x.base, layer.ID)
	l := x.beginLinks(out, collection+"/items")
	l.representations(x.h.offers.items, chosen)
	if page.Keyed {
		l.continued(page.Next, "next", chosen.mediaType, "Next page")
		l.continued(page.Previous, "prev", chosen.mediaType, "Previous page")
	} else if hasNextOffset(q, page) {
		l.atOffset(page, q.Offset+page.Returned, "next", chosen.mediaType, "Next page")
	}
	if q.Offset > 0 && page.Previous == nil {
		l.atOffset(page, q.Offset-q.Limit, "prev", chosen.mediaType, "Previous page")
	}
	l.addURL(collection, "collection", typeJSON, x.title)
	return l.end()
}

// atOffset adds a link to the page that begins at an offset, or to the first page if that is not positive.
func (l *linkList) atOffset(from geo.Page, offset int, rel, mediaType, title string) {
	p := l.x.pinnedParams(offset > 0 && !from.Keyed)
	if offset > 0 {
		p = p.with("offset", strconv.Itoa(offset))
	}
	l.addURL(l.at+p.query(), rel, mediaType, title)
}

// continued adds a link to the page that begins or ends at a cursor. Without a cursor it adds nothing.
func (l *linkList) continued(at *geo.Cursor, rel, mediaType, title string) {
	if at == nil {
		return
	}
	l.open()
	l.out = l.x.pinnedParams(false).appendWith(append(l.out, l.at...), cursorParameter, at.String())
	l.close(rel, mediaType, title)
}

func titleOf(layer *model.Layer) string {
	if layer.Title != "" {
		return layer.Title
	}
	return layer.ID
}

// hasNextOffset reports whether more features may follow a page that continues from an offset.
func hasNextOffset(q geo.Query, page geo.Page) bool {
	if page.Returned == 0 {
		return false
	}
	if page.Matched < 0 { // not counted
		return page.Returned == q.Limit
	}
	return q.Offset+page.Returned < page.Matched
}
