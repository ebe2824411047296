//go:build unix

package clients

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	tablePath = "/environments/" + history.TableEnvironment + "/ogc/collections/" + history.TableLayer
	// partPause is how long a client waits before each request for a page or byte range. It gives the cluster a chance
	// to publish a new capture in the middle of the download.
	partPause = 200 * time.Millisecond
	// rangeBytes is the size of each range request. It is small enough that the layer's file takes several requests.
	rangeBytes = 8 << 10
)

// copyTable downloads all features of history.TableLayer, which reads a captured table. It fetches either pages of
// GeoJSON, or the layer's Parquet file in byte ranges. Each request goes to a random node. Only a download that
// finishes is recorded for the checks.
func (w *worker) copyTable(ctx context.Context) error {
	call := history.Call{Client: w.number, Kind: history.CopyTable, Called: time.Since(w.Begun), Outcome: history.OK}
	if w.random.IntN(2) == 0 {
		call.Copy = w.copyPages(ctx)
	} else {
		call.Copy = w.copyRanges(ctx)
	}
	if call.Copy != nil {
		call.Returned = time.Since(w.Begun)
		w.Calls.Write(call)
	}
	return nil
}

func (w *worker) copyPages(ctx context.Context) *history.Copy {
	copied := &history.Copy{Method: "pages"}
	hash := sha256.New()
	for next := tablePath + "/items?limit=250&page-version=latest"; next != ""; {
		answer := w.askAnyNode(ctx, next, "")
		var page struct {
			Features      []json.RawMessage
			NumberMatched int
			Links         []struct{ Rel, Href string }
		}
		if answer.Code != http.StatusOK || answer.Decode(&page) != nil {
			return nil
		}
		if len(copied.Editions) == 0 {
			copied.Announced = fmt.Sprint(page.NumberMatched, " features")
		}
		copied.Editions = append(copied.Editions, answer.Header.Get("Honua-Edition"))
		for _, feature := range page.Features {
			hash.Write(feature)
			copied.Features++
		}
		next = ""
		for _, link := range page.Links {
			if link.Rel == "next" {
				next = link.Href
			}
		}
	}
	copied.Received = fmt.Sprint(copied.Features, " features")
	copied.SHA256 = fmt.Sprintf("%x", hash.Sum(nil))
	copied.Editions = slices.Compact(copied.Editions)
	return copied
}

func (w *worker) copyRanges(ctx context.Context) *history.Copy {
	first := w.askAnyNode(ctx, tablePath+"/files/"+history.TableLayer+".parquet", "bytes=0-0")
	var size int
	if _, err := fmt.Sscanf(first.Header.Get("Content-Range"), "bytes 0-0/%d", &size); err != nil {
		return nil
	}
	copied := &history.Copy{Method: "ranges", Announced: first.Header.Get("ETag")}
	hash := sha256.New()
	for from := 0; from < size; from += rangeBytes {
		answer := w.askAnyNode(ctx, first.Header.Get("Content-Location"), fmt.Sprintf("bytes=%d-%d", from, from+rangeBytes-1))
		if answer.Code != http.StatusPartialContent {
			return nil
		}
		copied.Editions = append(copied.Editions, answer.Header.Get("Honua-Edition"))
		hash.Write(answer.Body)
	}
	copied.SHA256 = fmt.Sprintf("%x", hash.Sum(nil))
	copied.Received = `"` + copied.SHA256 + `"`
	copied.Editions = slices.Compact(copied.Editions)
	return copied
}

// askAnyNode sends a request to random nodes until one is available. The response's Code is 0 if no node was.
func (w *worker) askAnyNode(ctx context.Context, target, ranges string) harness.Response {
	at, err := url.Parse(target)
	for attempt := 0; err == nil && attempt < 2*len(w.Nodes) && harness.Pause(ctx, partPause); attempt++ {
		at.Scheme = "http"
		at.Host = w.Nodes[w.random.IntN(len(w.Nodes))].HTTP
		if answer, err := getRanges(ctx, at.String(), ranges); err == nil && answer.Code != http.StatusServiceUnavailable {
			return answer
		}
	}
	return harness.Response{}
}

func getRanges(ctx context.Context, target, ranges string) (harness.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil {
		return harness.Response{}, err
	}
	request.Close = true
	if ranges != "" {
		request.Header.Set("Range", ranges)
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return harness.Response{}, err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	return harness.Response{Code: answer.StatusCode, Header: answer.Header, Body: body}, err
}
