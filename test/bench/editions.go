package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/testports"
)

const (
	parcelLayer = "/ogc/collections/parcels0"
	parcelFile  = parcelLayer + "/files/parcels0"
	// repeatFor is how long each round keeps downloading the same file.
	repeatFor = 2 * time.Second
)

// editions measures, on one node, how fast clients can download a whole layer, as a file or page by page. The pages are
// requested with the query parameter page-version, so that they all come from one edition (one state of the layer's
// features).
func editions(ctx context.Context, b *bench) error {
	r, err := newParcelRepository(ctx, b)
	if err != nil {
		return err
	}
	r.bytes = b.rows * parcelBytes
	c, err := b.startCluster(ctx, r.clusterSpec(1))
	if err != nil {
		return err
	}
	defer c.stop()
	if _, _, err := r.deploy(ctx, c, 0); err != nil {
		return err
	}
	if err := r.served(ctx, c.Nodes...); err != nil {
		return err
	}
	if err := b.firstFiles(ctx, c, r.path("data/0.geojson")); err != nil {
		return err
	}
	return errors.Join(b.repeatedDownloads(ctx, c.Nodes[0]), b.pinnedPages(ctx, c.Nodes[0]))
}

// firstFiles measures the first download in each file format, for which the node has to build the file. For comparison,
// each round also converts the GeoJSON file `source` to a GeoPackage with ogr2ogr.
func (b *bench) firstFiles(ctx context.Context, c *running, source string) error {
	n := c.Nodes[0]
	times := map[string][]float64{}
	ratios := map[string][]float64{}
	peaks := map[string][]float64{}
	formats := []string{"gpkg", "parquet"}
	for range b.rounds {
		converted := filepath.Join(b.scratch, "converted.gpkg")
		if err := errors.Join(os.RemoveAll(converted), os.RemoveAll(filepath.Join(clusterDirectory(n), "editions"))); err != nil {
			return err
		}
		begun := time.Now()
		if err := convertWithGDAL(ctx, converted, source); err != nil {
			return err
		}
		peer := time.Since(begun)
		for _, format := range formats {
			begun := time.Now()
			peak, err := c.peakMemory(ctx, func() error { return download(ctx, "http://"+n.HTTP+parcelFile+"."+format, io.Discard) })
			if err != nil {
				return err
			}
			took := time.Since(begun)
			times[format] = append(times[format], milliseconds(took))
			ratios[format] = append(ratios[format], float64(took)/float64(peer))
			peaks[format] = append(peaks[format], peak)
		}
	}
	goals := map[string]goal{"gpkg": atMost(0.35), "parquet": atMost(1)}
	for _, format := range formats {
		name := "editions/first-" + format
		b.add(name, "ms", goal{}, times[format]...)
		b.add(name+"/beside-ogr2ogr", "times", goals[format], ratios[format]...)
		b.add(name+"/peak-memory", "MB", always(300), peaks[format]...)
	}
	return nil
}

// peakMemory samples the memory use of the nodes while `work` runs, and returns the highest value of any node, in
// megabytes.
func (c *running) peakMemory(ctx context.Context, work func() error) (peak float64, err error) {
	ctx, stop := context.WithCancel(ctx)
	var sampler sync.WaitGroup
	peak = c.largestMemory()
	sampler.Go(func() {
		for clock.Sleep(ctx, 50*time.Millisecond) {
			peak = max(peak, c.largestMemory())
		}
	})
	err = work()
	stop()
	sampler.Wait()
	return peak, err
}

// repeatedDownloads compares how fast a node and nginx send the same file, the GeoPackage of the parcel layer.
func (b *bench) repeatedDownloads(ctx context.Context, n *harness.Node) error {
	own := "http://" + n.HTTP + parcelFile + ".gpkg"
	root := filepath.Join(b.scratch, "nginx")
	if err := os.MkdirAll(root, 0o755); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(root, "parcels.gpkg"))
	if err != nil {
		return err
	}
	if err := errors.Join(download(ctx, own, file), file.Close()); err != nil {
		return err
	}
	host := startNginx(b.t, root)
	var ratios []float64
	for range b.rounds {
		ours, ourErr := downloadRate(ctx, own)
		theirs, err := downloadRate(ctx, "http://"+host+"/parcels.gpkg")
		if err := errors.Join(ourErr, err); err != nil {
			return err
		}
		ratios = append(ratios, ours/theirs)
	}
	b.add("editions/repeated-download/beside-nginx", "times", atLeast(0.7), ratios...)
	return nil
}

// startNginx serves a folder with sendfile until the measurement ends, and returns its host:port.
func startNginx(t testing.TB, root string) string {
	host := testports.Address(t)
	settings := fmt.Sprintf(`pid nginx.pid; error_log stderr; daemon off; master_process off; events {}
http {
  access_log off; sendfile on; tcp_nopush on;
  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
  server { listen %s; root %q; }
}`, host, root)
	harness.StartProxy(t, host, settings, "nginx", "-p", root, "-c")
	return host
}

// downloadRate returns how many times per second one client can download the target URL.
func downloadRate(ctx context.Context, target string) (float64, error) {
	count := 0
	begun := time.Now()
	for ; time.Since(begun) < repeatFor; count++ {
		if err := download(ctx, target, io.Discard); err != nil {
			return 0, err
		}
	}
	return float64(count) / time.Since(begun).Seconds(), nil
}

func download(ctx context.Context, target string, to io.Writer) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%w: %s: %s", errAnswer, target, response.Status)
	}
	// Use a large buffer, because with small reads the client would be the bottleneck. The anonymous struct hides the
	// writer's ReadFrom method, which would bypass the buffer.
	_, err = io.CopyBuffer(struct{ io.Writer }{to}, response.Body, make([]byte, 1<<20))
	return err
}

// pinnedPages compares the request rate for the second page of a layer with and without page-version.
func (b *bench) pinnedPages(ctx context.Context, n *harness.Node) error {
	const first = parcelLayer + "/items?limit=100"
	ordinary, ordinaryErr := nextPage(ctx, "http://"+n.HTTP+first)
	pinned, err := nextPage(ctx, "http://"+n.HTTP+first+"&page-version=latest")
	if err := errors.Join(ordinaryErr, err); err != nil {
		return err
	}
	var ratios []float64
	for range b.rounds {
		before, beforeErr := requests(ctx, 1, nil, n.HTTP, func() string { return ordinary })
		after, err := requests(ctx, 1, nil, n.HTTP, func() string { return pinned })
		if err := errors.Join(beforeErr, err); err != nil {
			return err
		}
		ratios = append(ratios, before.rates[0]/after.rates[0])
	}
	b.add("editions/pinned-page/beside-ordinary", "times", atMost(1.05), ratios...)
	return nil
}

// nextPage returns the path and query of a page's link to the next one.
func nextPage(ctx context.Context, target string) (string, error) {
	answer, err := harness.Get(ctx, target)
	if err != nil {
		return "", err
	}
	var page struct{ Links []struct{ Rel, Href string } }
	if err := json.Unmarshal(answer.Body, &page); err != nil {
		return "", err
	}
	for _, link := range page.Links {
		if next, err := url.Parse(link.Href); err == nil && link.Rel == "next" {
			return next.RequestURI(), nil
		}
	}
	return "", fmt.Errorf("%w: %s has no next page", errAnswer, target)
}
