package ogc

import (
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
)

// problemDocument is an error in the form of RFC 9457, with the members of the exception schema of OGC API - Features
// as well.
type problemDocument struct {
	Type        string `json:"type"`
	Title       string `json:"title"`
	Status      int    `json:"status"`
	Detail      string `json:"detail,omitempty"`
	Code        string `json:"code"`
	Description string `json:"description,omitempty"`
	Links       []link `json:"links,omitempty"`
}

// problem answers with an error. The detail is for the client, so it must not tell anything about data sources, hosts
// or files.
func (x *exchange) problem(status int, detail string) { x.problemWith(status, detail) }

// problemWith answers with an error and with links where the client can continue.
func (x *exchange) problemWith(status int, detail string, links ...link) {
	x.status = status
	title := http.StatusText(status)
	body, err := encode(problemDocument{
		Type: "about:blank", Title: title, Status: status, Detail: detail,
		Code: strings.ReplaceAll(title, " ", ""), Description: detail, Links: links,
	})
	if err != nil {
		body = []byte("{}") // not reached: strings and numbers can always be encoded
	}
	header := x.w.Header()
	header.Set("Content-Type", "application/problem+json")
	header.Set("Cache-Control", "no-store")
	header.Set("Content-Length", strconv.Itoa(len(body)))
	header.Set("X-Content-Type-Options", "nosniff")
	header.Del("ETag")
	header.Del("Content-Crs")
	header.Del(editionHeader)
	header.Del("Content-Language")
	x.w.WriteHeader(status)
	// This fails only if the client has closed the connection.
	_, _ = x.w.Write(body)
}

// outdatedCursor answers 400 to a request whose paging link was issued before the layer's sort order or edition changed.
func (x *exchange) outdatedCursor(layer *model.Layer) {
	start := collectionURL(x.base, layer.ID) + "/items" + x.firstPageQuery()
	x.problemWith(http.StatusBadRequest, "This link to a page is from an earlier state of the collection. Begin again at "+start,
		link{Href: start, Rel: "start", Type: typeGeoJSON, Title: "First page"})
}

// unavailable answers 503 and says after what time the client may try again.
func (x *exchange) unavailable(detail string) {
	x.w.Header().Set("Retry-After", x.h.retry)
	if x.documents != nil {
		x.documents.cors.expose(x.w.Header(), "Retry-After")
	}
	x.problem(http.StatusServiceUnavailable, detail)
}

func seconds(d time.Duration) string {
	return strconv.Itoa(max(1, int((d+time.Second-1)/time.Second)))
}

// headerText makes a text safe for a header: other characters than visible ASCII become spaces.
func headerText(text string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return ' '
		}
		return r
	}, text)
}
