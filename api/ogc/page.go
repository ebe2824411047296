package ogc

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/klauspost/compress/gzip"

	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// minGzipBytes is the size from which responses are compressed. A smaller one fits into one network packet anyway.
const minGzipBytes = 1400

// page is a rendered document with its headers.
type page struct {
	body, zipped   []byte
	length, zipLen []string
	etag           []string
	zip            sync.Once
	version        uint64    // of the extents in it
	until          time.Time // used until then even if the extents change

	mu      sync.Mutex
	senders int    // responses that are being sent from it
	payer   string // the client for whose quota it counts meanwhile
}

// newPage renders a document. Its ETag is a hash of the text.
func newPage(document any) (*page, error) {
	body, err := encode(document)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(body)
	return &page{
		body: body, length: []string{strconv.Itoa(len(body))}, etag: []string{`W/"` + hex.EncodeToString(sum[:12]) + `"`},
	}, nil
}

// size estimates the memory of the page: the text and its compressed form, which is much smaller because long documents
// repeat themselves.
func (p *page) size() int { return len(p.body) + len(p.body)/16 }

// compressed returns the body as gzip. It is compressed at the first request for it.
func (p *page) compressed() ([]byte, []string) {
	p.zip.Do(func() {
		var out bytes.Buffer
		zipper := gzip.NewWriter(&out)
		// Writing to memory cannot fail.
		_, _ = zipper.Write(p.body)
		_ = zipper.Close()
		p.zipped = out.Bytes()
		p.zipLen = []string{strconv.Itoa(len(p.zipped))}
	})
	return p.zipped, p.zipLen
}

// encode is json.Marshal without escaping the & of URLs.
func encode(document any) ([]byte, error) {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(document); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(out.Bytes(), []byte("\n")), nil
}

// sharedPage answers with a document that belongs to no single collection, and keeps it for later requests.
func (x *exchange) sharedPage() {
	offers := x.h.offers.document
	if x.at.route == routeAPI {
		offers = x.h.offers.api
	}
	x.send(offers, func() (*page, error) {
		return x.documents.page(x.pageKey(), 0, func() (*page, error) { return x.render(x.document) })
	})
}

// page answers with a document of one collection, and keeps it for later requests.
func (x *exchange) page(offers []format, document func() any) {
	x.send(offers, func() (*page, error) {
		return x.documents.page(x.pageKey(), 0, func() (*page, error) { return x.render(document) })
	})
}

// located answers with a document that contains the extents of layers. It is rendered again when an extent has changed.
func (x *exchange) located(ctx context.Context, document func() any, layers ...*registry.Layer) {
	x.send(x.h.offers.document, func() (*page, error) {
		version := x.documents.catalog.Locate(ctx, layers...)
		return x.documents.page(x.pageKey(), version, func() (*page, error) { return x.render(document) })
	})
}

// document returns the document of a route that belongs to no single collection.
func (x *exchange) document() any {
	switch x.at.route {
	case routeConformance:
		return conformanceDocument()
	case routeAPI:
		return x.apiDocument()
	case routeMatrixSets:
		return matrixSetsDocument(x.base)
	case routeMatrixSet:
		return matrixSetDocument()
	}
	return x.withLogin(x.landingDocument())
}

func (x *exchange) send(offers []format, render func() (*page, error)) {
	if !x.onlyParams() {
		return
	}
	chosen, ok := x.chooseFormat(offers)
	if !ok {
		return
	}
	x.sendRendered(chosen, render)
}

func (x *exchange) sendRendered(chosen format, render func() (*page, error)) {
	p, err := render()
	switch {
	case errors.Is(err, admission.ErrBusy):
		x.busy()
	case err != nil:
		x.internal(err)
	case p.size() < largeDocument:
		x.writePage(p, chosen)
	case p.pin(x.h.sentDocuments, admission.Client(x.r.Context())):
		defer p.unpin(x.h.sentDocuments)
		x.writePage(p, chosen)
	default:
		x.busy()
	}
}

func (x *exchange) writePage(p *page, chosen format) {
	header := x.w.Header()
	header["Etag"] = p.etag
	x.setCacheControl()
	if x.unmodified(p.etag[0]) {
		return
	}
	header["Content-Type"] = chosen.header
	body := p.body
	length := p.length
	if len(body) >= minGzipBytes && acceptsGzip(x.r) {
		body, length = p.compressed()
		header.Set("Content-Encoding", "gzip")
	}
	header["Content-Length"] = length
	x.status = http.StatusOK
	x.w.WriteHeader(x.status)
	if x.r.Method != http.MethodHead {
		// This fails only if the client has closed the connection.
		_, _ = x.w.Write(body)
	}
}

func (x *exchange) setCacheControl() {
	header := x.w.Header()
	switch {
	case x.view.personal: // authorize has forbidden caching
	case x.foreignVersion:
		header.Set("Cache-Control", "no-store")
	case x.at.route == routeTileset && !x.h.config.Preauthorized:
		header.Set("Cache-Control", "no-cache") // it has the version of the tiles
	case x.revalidate && !x.h.config.Preauthorized:
		header.Set("Cache-Control", "no-cache")
	case x.documents.control != nil:
		header["Cache-Control"] = x.documents.control
	}
}

// chooseFormat picks the format of the response. If none fits, it answers with an error and returns false.
func (x *exchange) chooseFormat(offers []format) (format, bool) {
	chosen, status := negotiate(offers, x.params, x.r)
	switch status {
	case http.StatusBadRequest:
		x.problem(status, "The parameter f names no format of this resource.")
	case http.StatusNotAcceptable:
		x.problem(status, "This resource is available as "+mediaTypes(offers)+" only.")
	}
	return chosen, status == 0
}

func mediaTypes(offers []format) string {
	var names []string
	for _, offer := range offers {
		names = append(names, offer.mediaType)
	}
	return strings.Join(names, " and ")
}

// unmodified answers 304 and returns true if the client already has this state of the resource.
func (x *exchange) unmodified(etag string) bool {
	if !x.clientHas(etag) {
		return false
	}
	x.status = http.StatusNotModified
	x.w.WriteHeader(x.status)
	return true
}

// clientHas reports whether the request's If-None-Match header matches etag.
func (x *exchange) clientHas(etag string) bool {
	for _, header := range x.r.Header["If-None-Match"] {
		for known := range strings.SplitSeq(header, ",") {
			known = strings.TrimSpace(known)
			if known == "*" || strings.TrimPrefix(known, "W/") == strings.TrimPrefix(etag, "W/") {
				return true
			}
		}
	}
	return false
}
