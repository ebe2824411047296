package console

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"html"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"

	"github.com/honua-io/honua-gitops/internal/network/origin"
)

//go:embed static
var static embed.FS

// asset is one file of the pages, ready to be sent.
type asset struct {
	body, zipped []byte
	kind, etag   string
}

// assets returns the files by name. They are read and compressed once, at the first request.
var assets = sync.OnceValue(func() map[string]asset {
	all := map[string]asset{}
	err := fs.WalkDir(static, "static", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		body, err := static.ReadFile(name)
		if err != nil {
			return err
		}
		all[strings.TrimPrefix(name, "static/")] = newAsset(name, body)
		return nil
	})
	if err != nil {
		panic(err) // not reached: the files are embedded in the program
	}
	return all
})

func newAsset(name string, body []byte) asset {
	sum := sha256.Sum256(body)
	var zipped bytes.Buffer
	zipper := gzip.NewWriter(&zipped)
	_, _ = zipper.Write(body) // writing to memory cannot fail
	_ = zipper.Close()
	return asset{body: body, zipped: zipped.Bytes(), kind: mediaType(name), etag: `"` + hex.EncodeToString(sum[:8]) + `"`}
}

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
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		file, found := assets()[strings.TrimPrefix(r.URL.Path, "/")]
		if !found {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Cache-Control", "no-cache")
		file.send(w, r)
	})
}

func (a asset) send(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Content-Type", a.kind)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Vary", "Accept-Encoding")
	header.Set("Etag", a.etag)
	if r.Header.Get("If-None-Match") == a.etag {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	body := a.body
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		header.Set("Content-Encoding", "gzip")
		body = a.zipped
	}
	_, _ = w.Write(body) // fails only if the browser has closed the connection
}

// page answers every URL of the console with the same HTML page, whose script shows the right content. Its links begin
// with the path that a proxy adds.
func (h *Handler) page(w http.ResponseWriter, r *http.Request) {
	file := assets()["index.html"]
	if prefix := origin.Of(r).Path; prefix != "" {
		body := file.body
		for _, path := range []string{"/ui/", "/ogc"} {
			body = bytes.ReplaceAll(body, []byte(`="`+path), []byte(`="`+html.EscapeString(prefix)+path))
		}
		file = newAsset("index.html", body)
	}
	file.send(w, r)
}
