//go:build system

package editions

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
	_ "modernc.org/sqlite" // the driver "sqlite"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// requestTimeout is how long a reader waits for a node, which may be frozen, before it asks the next one.
const requestTimeout = 3 * time.Second

// errExpired means that a server refused to continue a download, because the layer has a new edition (a new state of
// its features).
var errExpired = errors.New("the edition has ended")

// reader is an HTTP client that downloads all features of a layer. It sends its requests to `hosts`, round-robin.
type reader struct {
	t     *testing.T
	layer string
	hosts []string
	turn  int
	// midway is called after each page or byte range of a download, except the last.
	midway func()
	// `fixed` is the URL from which rangesByChecksum starts its next download, or empty. The URL contains a checksum,
	// so it identifies one file. When a request for a replaced file gets 410 Gone, the response links to the current
	// file, and the reader stores that link here.
	fixed string
}

// way is one method of downloading a layer, such as following the links from page to page, or fetching byte ranges of
// the layer's GeoPackage.
type way struct {
	name      string
	selection selection
	copy      func(r *reader, ctx context.Context, s selection) ([]row, error)
}

func ways() []way {
	all := []way{
		{"pages", everything, (*reader).pages}, {"sorted pages", sorted, (*reader).pages}, {"filtered pages", filtered, (*reader).pages},
	}
	for _, extension := range []string{".gpkg", ".parquet"} {
		for name, fetch := range map[string]func(*reader, context.Context, string) ([]byte, error){
			"whole": (*reader).whole, "ranges by checksum": (*reader).rangesByChecksum, "ranges with If-Range": (*reader).rangesIfUnchanged,
		} {
			all = append(all, way{extension + ", " + name, everything, func(r *reader, ctx context.Context, _ selection) ([]row, error) {
				content, err := fetch(r, ctx, "/ogc/collections/"+r.layer+"/files/"+r.layer+extension)
				if err != nil {
					return nil, err
				}
				return r.decode(ctx, extension, content)
			}})
		}
	}
	slices.SortFunc(all, func(a, b way) int { return strings.Compare(a.name, b.name) })
	return all
}

// copyOnce downloads the layer once, and returns the number of the load whose rows it received. If the layer's edition
// is replaced during the download, the error may wrap errExpired. Any other error is a defect.
func (r *reader) copyOnce(ctx context.Context, w way) (load int, err error) {
	rows, err := w.copy(r, ctx, w.selection)
	if err == nil {
		load, err = w.selection.loadOf(rows)
	}
	if err != nil {
		err = fmt.Errorf("%s of %s from %v: %w", w.name, r.layer, r.hosts, err)
	}
	return load, err
}

// ask sends a request to one host after the other, until one is available. `target` is a path, or a URL whose host is
// ignored.
func (r *reader) ask(ctx context.Context, method, target string, headers ...string) (answer harness.Response, err error) {
	at, err := url.Parse(target)
	if err != nil {
		return answer, err
	}
	err = harness.Await(ctx, harness.StartWithin, func() error {
		r.turn++
		at.Scheme = "http"
		at.Host = r.hosts[r.turn%len(r.hosts)]
		answer, err = send(ctx, method, at.String(), headers)
		if err == nil && answer.Code >= http.StatusBadGateway {
			return fmt.Errorf("%s: %d %s", at, answer.Code, answer.Body)
		}
		return err
	})
	return answer, err
}

func send(ctx context.Context, method, target string, headers []string) (harness.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, target, nil)
	if err != nil {
		return harness.Response{}, err
	}
	for pair := range slices.Chunk(headers, 2) {
		request.Header.Set(pair[0], pair[1])
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return harness.Response{}, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return harness.Response{Code: response.StatusCode, Header: response.Header, Body: body}, err
}

// document is the body of a response: a page of features, or an error (application/problem+json).
type document struct {
	Features []struct {
		ID         int64
		Properties row
	}
	Links []struct{ Rel, Href string }
}

func (d document) link(rel string) string {
	for _, l := range d.Links {
		if l.Rel == rel {
			return l.Href
		}
	}
	return ""
}

func (r *reader) pages(ctx context.Context, s selection) (rows []row, err error) {
	for next := "/ogc/collections/" + r.layer + "/items?limit=45" + s.query; ; r.midway() {
		answer, err := r.ask(ctx, http.MethodGet, next)
		if err != nil {
			return nil, err
		}
		var page document
		if err := answer.Decode(&page); err != nil {
			return nil, err
		}
		if answer.Code == http.StatusBadRequest && len(rows) > 0 && page.link("start") != "" {
			return nil, errExpired
		}
		if answer.Code != http.StatusOK {
			return nil, fmt.Errorf("%s: %d %s", next, answer.Code, answer.Body)
		}
		for _, f := range page.Features {
			rows = append(rows, row{f.ID, f.Properties.Name, f.Properties.Rank})
		}
		next = page.link("next")
		if next == "" {
			return rows, nil
		}
	}
}

func (r *reader) whole(ctx context.Context, path string) ([]byte, error) {
	answer, err := r.ask(ctx, http.MethodGet, path)
	if err != nil {
		return nil, err
	}
	return answer.Body, verify(answer.Body, answer.Header.Get("ETag"))
}

func (r *reader) rangesByChecksum(ctx context.Context, path string) ([]byte, error) {
	if !strings.HasSuffix(r.fixed, filepath.Ext(path)) {
		head, err := r.ask(ctx, http.MethodHead, path)
		if err != nil {
			return nil, err
		}
		r.fixed = head.Header.Get("Content-Location")
	}
	fixed := r.fixed
	r.fixed = ""
	return r.ranges(ctx, fixed, false)
}

func (r *reader) rangesIfUnchanged(ctx context.Context, path string) ([]byte, error) {
	return r.ranges(ctx, path, true)
}

// ranges downloads a file in about four range requests.
func (r *reader) ranges(ctx context.Context, target string, ifRange bool) (content []byte, err error) {
	var etag string
	for step := 1000; ; r.midway() {
		headers := []string{"Range", fmt.Sprintf("bytes=%d-%d", len(content), len(content)+step-1)}
		if ifRange && etag != "" {
			headers = append(headers, "If-Range", etag)
		}
		answer, err := r.ask(ctx, http.MethodGet, target, headers...)
		switch {
		case err != nil:
			return nil, err
		case answer.Code == http.StatusGone && !ifRange:
			var problem document
			err = json.Unmarshal(answer.Body, &problem)
			r.fixed = problem.link("latest-version")
			return nil, cmp.Or(err, errExpired)
		case answer.Code == http.StatusOK && answer.Header.Get("ETag") != etag && etag != "" && ifRange:
			return nil, errExpired
		case answer.Code != http.StatusPartialContent:
			return nil, fmt.Errorf("%s, %v: %d %.300s", target, headers, answer.Code, answer.Body)
		}
		etag = cmp.Or(etag, answer.Header.Get("ETag"))
		content = append(content, answer.Body...)
		var first, last, size int
		if _, err := fmt.Sscanf(answer.Header.Get("Content-Range"), "bytes %d-%d/%d", &first, &last, &size); err != nil {
			return nil, err
		}
		if len(content) >= size {
			return content, verify(content, etag)
		}
		step = size/3 + 1
	}
}

func verify(content []byte, etag string) error {
	if sum := fmt.Sprintf(`"%x"`, sha256.Sum256(content)); sum != etag {
		return fmt.Errorf("I31: the file has the checksum %s and the ETag %s: %.200q", sum, etag, content)
	}
	return nil
}

// decode returns the rows of a file, ordered by id.
func (r *reader) decode(ctx context.Context, extension string, content []byte) (rows []row, err error) {
	if extension == ".parquet" {
		rows, err = parquet.Read[row](bytes.NewReader(content), int64(len(content)))
		slices.SortFunc(rows, func(a, b row) int { return cmp.Compare(a.ID, b.ID) })
		return rows, err
	}
	path := filepath.Join(r.t.TempDir(), "copy.gpkg")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		return nil, err
	}
	db, err := sql.Open("sqlite", path)
	if err != nil {
		return nil, err
	}
	defer db.Close()
	found, err := db.QueryContext(ctx, "SELECT fid, name, rank FROM "+r.layer+" ORDER BY fid")
	if err != nil {
		return nil, err
	}
	defer found.Close()
	for found.Next() {
		var one row
		if err := found.Scan(&one.ID, &one.Name, &one.Rank); err != nil {
			return nil, err
		}
		rows = append(rows, one)
	}
	return rows, found.Err()
}
