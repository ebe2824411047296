package console

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"html"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/klauspost/compress/gzhttp"

	"github.com/honua-io/honua-gitops/internal/network/origin"
)

//go:embed static
var static embed.FS

// mediaType returns the media type of a file. It does not use package mime, whose result depends on the machine.
func mediaType(name string) string {
	switch path.Ext(name) {
	case ".js":
		return "text/javascript; charset=utf-8"
	case ".css":
		return "text/css; charset=utf-8"
	case ".svg":
		return "image/svg+xml"
	case ".json":
		return "application/json"
	case ".html":
		return "text/html; charset=utf-8"
	}
	return "application/octet-stream"
}

// Assets serves the scripts and styles of the pages. Browsers ask for them each time, and get them again only if a new
// version of the program has changed them.
func Assets() http.Handler {
	return compressed(func(w http.ResponseWriter, r *http.Request) {
		name := strings.TrimPrefix(r.URL.Path, "/")
		body, err := static.ReadFile("static/" + name)
		if err != nil {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Cache-Control", "no-cache")
		serveAsset(w, r, name, body)
	})
}

// compressed uses gzip for files of any size, because the console has many small scripts.
func compressed(handler http.HandlerFunc) http.Handler {
	wrap, _ := gzhttp.NewWrapper(gzhttp.MinSize(0), gzhttp.EnableZstd(false)) // the options are valid
	return wrap(handler)
}

// page answers every URL of the console with the same HTML page, whose script shows the right content. Its links begin
// with the path that a proxy adds.
func page(w http.ResponseWriter, r *http.Request) {
	body, _ := static.ReadFile("static/index.html") // it is embedded
	prefix := html.EscapeString(origin.Of(r).Path)
	for _, path := range []string{"/ui/", "/ogc"} {
		body = bytes.ReplaceAll(body, []byte(`="`+path), []byte(`="`+prefix+path))
	}
	serveAsset(w, r, "index.html", body)
}

func serveAsset(w http.ResponseWriter, r *http.Request, name string, body []byte) {
	sum := sha256.Sum256(body)
	header := w.Header()
	header.Set("Content-Type", mediaType(name))
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Etag", `"`+hex.EncodeToString(sum[:8])+`"`)
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(body))
}
