package ogc

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/serving/edition/filecache"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// fileHeaders describe the content of a file, so they must be removed from an error response.
var fileHeaders = []string{"Content-Disposition", "Content-Location", "Last-Modified", "Repr-Digest"}

// offersFiles reports whether responses may link to the GeoPackage and GeoParquet files of editions.
func (x *exchange) offersFiles() bool { return x.h.config.Files != nil }

// fileLinks returns the links to the files of a layer's edition, if it has one. They have the files' keys, so that a
// download cannot be resumed in another edition.
func (x *exchange) fileLinks(layer *registry.Layer) []link {
	if !x.offersFiles() || layer.Edition() == "" {
		return nil
	}
	var links []link
	for _, f := range downloadsOf(routeFile) {
		links = append(links, f.enclosure(x.resumableURL(layer, f, false)))
	}
	return links
}

// fileURL returns the URL of the layer's file whose checksum or key is `version`. If `version` is empty, it returns the
// stable URL, which always has the current file.
func fileURL(base, id, version, extension string) string {
	if version != "" {
		version += "/"
	}
	return collectionURL(base, id) + "/files/" + version + url.PathEscape(id) + extension
}

// file answers a request for the GeoPackage or GeoParquet file of the layer's edition.
func (x *exchange) file(ctx context.Context, layer *registry.Layer) {
	x.varyOnlyByReader()
	chosen, exists := x.requestedFile(layer)
	if !exists || !x.onlyParams(exactParameter) {
		return
	}
	if x.at.checksum != "" && !isChecksum(x.at.checksum) {
		x.gone(layer, chosen, "")
		return
	}
	x.ignoreUnknownRangeUnit(ctx)
	if own := fileKey(layer, chosen); x.at.key != "" && x.at.key != own {
		x.otherKey(ctx, layer, chosen, own)
		return
	}
	if x.modifiedSince(updatedOf(layer)) {
		x.problem(http.StatusPreconditionFailed, "The file has changed since the time in If-Unmodified-Since.")
		return
	}
	key, err := cacheKey(ctx, x.at.environment, layer, chosen)
	if err != nil {
		x.fail(layer.Definition(), err)
		return
	}
	file := x.h.editionFile(key, chosen)
	info, err := x.h.config.Files.Stat(ctx, file)
	if !x.describeFile(ctx, layer, chosen, info, err) || x.unmodified(x.w.Header().Get("Etag")) {
		return
	}
	out := &transfer{ResponseWriter: x.w}
	if x.r.Method == http.MethodHead { // HEAD needs only the size, so do not rebuild an evicted file
		x.serveFile(out, chosen, io.NewSectionReader(strings.NewReader(""), 0, info.Size))
		return
	}
	opened, err := x.h.config.Files.Open(ctx, file, out.abort)
	if err == nil {
		defer opened.Close()
		info = opened.Info // Open may have rebuilt the file, possibly with different bytes
	}
	if x.describeFile(ctx, layer, chosen, info, err) {
		x.serveFile(out, chosen, opened.File)
	}
}

// ignoreUnknownRangeUnit removes a Range header that does not count bytes (RFC 9110, 14.2). http.ServeContent would
// refuse it.
func (x *exchange) ignoreUnknownRangeUnit(ctx context.Context) {
	if ranges := x.r.Header.Get("Range"); ranges != "" && !strings.HasPrefix(ranges, "bytes=") {
		x.r = x.r.Clone(ctx)
		x.r.Header.Del("Range")
	}
}

// modifiedSince reports whether the precondition If-Unmodified-Since fails. If-Match overrides it (RFC 9110, 13.1.4).
func (x *exchange) modifiedSince(updated time.Time) bool {
	since, err := http.ParseTime(x.r.Header.Get("If-Unmodified-Since"))
	return err == nil && x.r.Header.Get("If-Match") == "" && updated.Truncate(time.Second).After(since)
}

// varyOnlyByReader removes the content negotiation headers from Vary, so that a cache stores each file only once. Headers that
// identify the client, such as Authorization, stay in Vary.
func (x *exchange) varyOnlyByReader() {
	header := x.w.Header()
	rest := strings.TrimPrefix(header.Get("Vary"), varyByFormat)
	header.Del("Vary")
	if rest != "" {
		header.Set("Vary", strings.TrimPrefix(rest, ", "))
	}
}

// requestedFile returns the format of the file that the path names, or answers 404.
func (x *exchange) requestedFile(layer *registry.Layer) (chosen *downloadFormat, exists bool) {
	if x.h.config.Files == nil || layer.Edition() == "" {
		x.problem(http.StatusNotFound, "This collection has no editions, and so no files. Download its items with f=gpkg.")
		return nil, false
	}
	id := layer.Definition().ID
	for _, offer := range downloadsOf(routeFile) {
		if x.at.file == id+offer.extension || x.at.file == x.at.collection+offer.extension {
			return offer, true
		}
	}
	x.problem(http.StatusNotFound, "The files of this collection are "+english.WordSeries(editionFileNames(id), "and")+".")
	return nil, false
}

func isChecksum(text string) bool {
	decoded, err := hex.DecodeString(text)
	return err == nil && len(decoded) == sha256.Size
}

// describeFile sets the response headers for the file that `info` describes. If err is not nil, or the checksum in the URL
// is not the file's, it returns false. It has then already sent an error response or marked the request for a retry.
func (x *exchange) describeFile(ctx context.Context, layer *registry.Layer, chosen *downloadFormat, info filecache.Info, err error) bool {
	header := x.w.Header()
	for _, name := range fileHeaders {
		header.Del(name)
	}
	checksum := hex.EncodeToString(info.SHA256[:])
	switch {
	case errors.Is(err, filecache.ErrEnded):
		x.answerAgain()
		return false
	case err != nil:
		x.failDownload(layer.Definition(), err)
		return false
	case x.at.checksum != "" && !strings.EqualFold(x.at.checksum, checksum):
		if !x.answeredByCatchingUp(ctx, layer, "") {
			x.gone(layer, chosen, checksum)
		}
		return false
	}
	id := layer.Definition().ID
	header.Set("Etag", `"`+checksum+`"`)
	header.Set("Repr-Digest", "sha-256=:"+base64.StdEncoding.EncodeToString(info.SHA256[:])+":")
	header.Set("Content-Location", fileURL(x.base, id, checksum, chosen.extension))
	header.Set("Content-Disposition", attachment(id, chosen))
	if updated := updatedOf(layer); !updated.IsZero() {
		header.Set("Last-Modified", updated.UTC().Format(http.TimeFormat))
	}
	x.revalidate = x.documents.control == nil // otherwise caches would guess a lifetime from Last-Modified
	x.setCacheControl()
	return true
}

// gone answers 410 to a request whose URL has the checksum of a file other than the current one. The response links to
// the current file. `checksum` is the current file's checksum, or empty if unknown. The link includes the checksum if
// possible, because an HTTP cache may still serve the old file at the URL that has no checksum.
func (x *exchange) gone(layer *registry.Layer, chosen *downloadFormat, checksum string) {
	current := fileURL(x.base, layer.Definition().ID, checksum, chosen.extension)
	x.problemWith(http.StatusGone, "The current edition has no file with this checksum, and earlier editions are not kept. "+
		"Begin again at "+current, chosen.latestVersion(current))
}

// serveFile sends a file, or the ranges of it that the request names.
func (x *exchange) serveFile(out *transfer, chosen *downloadFormat, content io.ReadSeeker) {
	header := x.w.Header()
	header.Set("Content-Type", chosen.mediaType)
	// Pass no modification time, so that only the ETag shows that a copy is current. The time is unreliable: two editions can
	// be published in the same second, and restoring a backup moves a layer's update time backwards.
	http.ServeContent(out, x.r, "", time.Time{}, content)
	x.status = out.status
	x.aborted = out.incomplete
	if !out.refused() {
		return
	}
	for _, name := range fileHeaders {
		header.Del(name)
	}
	switch out.status {
	case http.StatusRequestedRangeNotSatisfiable:
		x.problem(out.status, "The header Range must name bytes within the file, as in bytes=0-1023.")
	case http.StatusPreconditionFailed:
		x.problem(out.status, "The file has another ETag than the one in If-Match.")
	default:
		x.problem(out.status, "The file cannot be read.")
	}
}

// cacheKey returns the cache key for the layer's current edition in the chosen format. It fails if the layer's data
// source cannot be read.
func cacheKey(ctx context.Context, environment string, layer *registry.Layer, chosen *downloadFormat) (filecache.Key, error) {
	definition := layer.Definition()
	// The node reads the layer's features from a local index, and layer.Version changes when a damaged index is rebuilt.
	// The key includes that value, so that files built from the damaged index are no longer served.
	variant, err := layer.Version(ctx)
	variant += " " + fileKey(layer, chosen)
	return filecache.Key{
		Environment: environment, Layer: definition.ID, Edition: layer.Edition(), Format: chosen.name, Variant: variant,
	}, err
}

// editionFile returns the callbacks with which the cache builds the file that `key` identifies. A build can outlast the
// request, so the callbacks look the layer up again instead of holding on to the request's catalog.
func (h *Handler) editionFile(key filecache.Key, chosen *downloadFormat) filecache.File {
	withLayer := func(ctx context.Context, use func(*registry.Layer) error) error {
		layer, release := h.servedLayer(key.Environment, key.Layer)
		defer release()
		if layer == nil || layer.Edition() != key.Edition {
			return filecache.ErrEnded
		}
		if current, err := cacheKey(ctx, key.Environment, layer, chosen); err != nil || current != key {
			return filecache.ErrEnded
		}
		return use(layer)
	}
	current := func(ctx context.Context) bool {
		return withLayer(ctx, func(*registry.Layer) error { return nil }) == nil
	}
	write := func(ctx context.Context, path string) error {
		release, err := h.downloads.Acquire(ctx, key.Layer)
		if err != nil {
			return admission.ErrBusy
		}
		defer release()
		return withLayer(ctx, func(layer *registry.Layer) error { return h.writeEditionFile(ctx, layer, chosen, path) })
	}
	return filecache.File{Key: key, Current: current, Write: write}
}

func (h *Handler) writeEditionFile(ctx context.Context, layer *registry.Layer, chosen *downloadFormat, path string) error {
	room, release := h.reserveRoom(h.config.Files.Budget())
	defer release()
	if room <= 0 {
		return filecache.ErrNoRoom
	}
	job, err := newFileJob(ctx, layer, layer.Definition(), chosen, geo.Query{Limit: geo.NoLimit})
	if err != nil {
		return err
	}
	if chosen.spatialOrder {
		job.read = func(ctx context.Context, emit func([]byte) error) error { return readByLocation(ctx, layer, emit) }
	}
	return h.writeFile(ctx, job, path, room)
}
