package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/scaffold"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// attributeQuery is a kind of request. It has about as many matches among any number of rows, unless it is dense.
type attributeQuery struct {
	name string
	// layer is added to the name of the layer.
	layer string
	// dense means that a fixed share of the rows match.
	dense      bool
	parameters func(r *rand.Rand, rows int) string
}

func attributeQueries() []attributeQuery {
	filter := func(format string, values ...any) string {
		return "filter=" + url.QueryEscape(fmt.Sprintf(format, values...))
	}
	district := func(r *rand.Rand, rows int) string { return districtName(r.IntN(rows / districtRows)) }
	equality := func(r *rand.Rand, rows int) string { return "district=" + district(r, rows) }
	return []attributeQuery{
		{name: "equality", parameters: equality},
		{name: "range", parameters: func(r *rand.Rand, rows int) string {
			from := r.IntN(rows - districtRows)
			return filter("value BETWEEN %d AND %d", from, from+districtRows)
		}},
		{name: "in", parameters: func(r *rand.Rand, rows int) string {
			return filter("district IN ('%s','%s','%s')", district(r, rows), district(r, rows), district(r, rows))
		}},
		{name: "prefix", parameters: func(r *rand.Rand, rows int) string {
			return filter("name LIKE '%s%%'", streetName(r.IntN(rows/districtRows)))
		}},
		{name: "sorted", dense: true, parameters: func(r *rand.Rand, _ int) string { return "sortby=" + []string{"name", "value", "-value"}[r.IntN(3)] }},
		{name: "filter-and-sort", parameters: func(r *rand.Rand, rows int) string { return equality(r, rows) + "&sortby=name" }},
		{name: "filter-and-box", parameters: func(r *rand.Rand, rows int) string {
			x := 5 + 5*r.Float64()
			y := 45 + 5*r.Float64()
			return equality(r, rows) + fmt.Sprintf("&bbox=%.3f,%.3f,%.3f,%.3f", x, y, x+5, y+5)
		}},
		{name: "layer-filter", layer: "-open", dense: true, parameters: func(*rand.Rand, int) string { return "offset=0" }},
		{name: "layer-filter-and-equality", layer: "-open", parameters: equality},
	}
}

func (q attributeQuery) path(r *rand.Rand, layer string, rows, limit int) string {
	return fmt.Sprintf("%s/%s%s/items?limit=%d&%s", collectionsPath, layer, q.layer, limit, q.parameters(r, rows))
}

// attributes compares filters and sorts on a file of the repository with those on a PostGIS table that has the same rows and
// an index on each column. One node answers both.
func attributes(ctx context.Context, b *bench) (err error) {
	repo, err := newParcelRepository(ctx, b)
	if err != nil {
		return err
	}
	database, end, err := publishAddresses(ctx, repo, b.rows)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, end()) }()
	if err := os.Setenv(scaffold.ConnectionVariable, database.Net(readerName, readerPassword, "postgres")); err != nil {
		return err
	}
	cluster, err := b.startAddresses(ctx, repo.clusterSpec(nodeCount))
	if err != nil {
		return err
	}
	defer cluster.stop()
	leader, err := cluster.leader(ctx)
	if err != nil {
		return err
	}
	err = b.firstAttributeQueries(ctx, repo, leader)
	err = errors.Join(err, deleteColumns(ctx, leader), b.attributeCrowd(ctx, cluster, leader))
	return errors.Join(err, b.attributePages(ctx, leader), b.filteredDownloads(ctx, repo, leader))
}

func (b *bench) startAddresses(ctx context.Context, p clusterSpec) (*running, error) {
	cluster, err := b.startCluster(ctx, p)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*readyWithin)
	defer cancel()
	for _, n := range cluster.Nodes {
		if err := awaitAddresses(ctx, n); err != nil {
			return nil, fmt.Errorf("%w\n%s", err, logTail(n))
		}
	}
	return cluster, nil
}

func awaitAddresses(ctx context.Context, n *harness.Node) error {
	for {
		status, err := get(ctx, "http://"+n.HTTP+collectionsPath+"/file/items?limit=1")
		if status == http.StatusOK {
			return nil
		}
		if !clock.Sleep(ctx, 100*time.Millisecond) {
			return fmt.Errorf("%s serves no addresses: status %d, %w", n.ID, status, errors.Join(err, ctx.Err()))
		}
	}
}

// fetch returns the body of a successful answer, and the milliseconds that it took.
func fetch(ctx context.Context, client *http.Client, n *harness.Node, path string) (body []byte, took float64, err error) {
	return fetchInto(ctx, new(bytes.Buffer), client, n, path)
}

// fetchInto is fetch with a buffer that the caller reuses, so that its allocation is not timed.
func fetchInto(ctx context.Context, content *bytes.Buffer, client *http.Client, n *harness.Node, path string) ([]byte, float64, error) {
	content.Reset()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.HTTP+path, nil)
	if err != nil {
		return nil, 0, err
	}
	request.Header.Set("Accept-Encoding", "identity")
	begun := time.Now()
	response, err := client.Do(request)
	if err != nil {
		return nil, 0, err
	}
	defer response.Body.Close()
	content.Grow(int(max(0, response.ContentLength)) + bytes.MinRead)
	_, err = io.Copy(content, response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%w: %s: %s: %s", errAnswer, request.URL, response.Status, content.Bytes())
	}
	return content.Bytes(), milliseconds(time.Since(begun)), err
}

// awaitColumns waits until a node builds no column index.
func awaitColumns(ctx context.Context, n *harness.Node) error {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	for {
		metrics, _, err := fetch(ctx, http.DefaultClient, n, "/metrics")
		if err != nil || bytes.Contains(metrics, []byte("\nhonua_column_index_builds_pending 0\n")) {
			return err
		}
		clock.Sleep(ctx, 50*time.Millisecond)
	}
}

// deleteColumns makes a node forget its column indexes.
func deleteColumns(ctx context.Context, n *harness.Node) error {
	if err := awaitColumns(ctx, n); err != nil {
		return err
	}
	files, err := filepath.Glob(filepath.Join(clusterDirectory(n), "index", "*.column"))
	for _, path := range files {
		err = errors.Join(err, os.Remove(path))
	}
	return err
}

// firstAttributeQueries compares requests without column indexes with those of the last release.
func (b *bench) firstAttributeQueries(ctx context.Context, repo *parcelRepository, n *harness.Node) error {
	earlier, err := b.withRelease(released.Newest)
	if err != nil {
		return err
	}
	old, err := earlier.startAddresses(ctx, repo.clusterSpec(1))
	if err != nil {
		return err
	}
	defer old.stop()
	for _, q := range attributeQueries() {
		var ratios, builds []float64
		for round := range b.rounds {
			path := q.path(rand.New(rand.NewPCG(1, uint64(round))), "file", b.rows, 100)
			if err := errors.Join(deleteColumns(ctx, old.Nodes[0]), deleteColumns(ctx, n)); err != nil {
				return err
			}
			_, before, oldErr := fetch(ctx, http.DefaultClient, old.Nodes[0], path)
			// The request starts a build of the index, which must not compete with the next request.
			oldErr = errors.Join(oldErr, awaitColumns(ctx, old.Nodes[0]))
			_, now, err := fetch(ctx, http.DefaultClient, n, path)
			begun := time.Now()
			if err := errors.Join(oldErr, err, awaitColumns(ctx, n)); err != nil {
				return err
			}
			ratios = append(ratios, now/before)
			builds = append(builds, milliseconds(time.Since(begun)))
			if q.dense && q.layer != "" {
				break // the node remembers the count, so only the first request is a first one
			}
		}
		b.add("attributes/"+q.name+"/first-beside-"+lastRelease, "times", atMost(1.25), ratios...)
		b.add("attributes/"+q.name+"/build", "ms", goal{}, builds...)
	}
	return nil
}

// attributePages compares the file with the table, and with a file of a tenth of the rows. The requests alternate.
func (b *bench) attributePages(ctx context.Context, n *harness.Node) error {
	for _, q := range attributeQueries() {
		if err := errors.Join(b.samePages(ctx, n, q), awaitColumns(ctx, n)); err != nil {
			return err
		}
		for _, limit := range []int{10, 100} {
			var times, besidePlain, besideTable, besideTenth []float64
			for round := range b.rounds {
				_, warmErr := b.medianTimes(ctx, n, q, limit, uint64(round)) // the kernel may have evicted pages of the file or the table
				took, err := b.medianTimes(ctx, n, q, limit, uint64(round))
				if err := errors.Join(warmErr, err); err != nil {
					return err
				}
				times = append(times, took["file"])
				besidePlain = append(besidePlain, took["file"]/took["plain"])
				besideTable = append(besideTable, took["file"]/took["table"])
				besideTenth = append(besideTenth, took["file"]/took["tenth"])
			}
			name := fmt.Sprintf("attributes/%s/page-%d", q.name, limit)
			b.add(name, "ms", goal{}, times...)
			b.add(name+"/beside-a-plain-page", "times", goal{}, besidePlain...)
			b.add(name+"/beside-postgis", "times", atMost(0.5), besideTable...)
			b.add(name+"/beside-a-tenth", "times", atMost(2), besideTenth...)
		}
	}
	return nil
}

func (b *bench) rowsOf(layer string) int {
	if layer == "tenth" {
		return b.rows / 10
	}
	return b.rows
}

// samePages checks that the file and the table give the same features, and makes the node index the columns.
func (b *bench) samePages(ctx context.Context, n *harness.Node, q attributeQuery) error {
	for seed := range uint64(10) {
		ids := map[string][]struct{ ID int }{}
		for _, layer := range []string{"file", "table", "tenth"} {
			var page struct{ Features []struct{ ID int } }
			body, _, err := fetch(ctx, http.DefaultClient, n, q.path(rand.New(rand.NewPCG(2, seed)), layer, b.rowsOf(layer), 100))
			if err := errors.Join(err, json.Unmarshal(body, &page)); err != nil {
				return err
			}
			ids[layer] = page.Features
		}
		if len(ids["file"]) != 100 || !reflect.DeepEqual(ids["file"], ids["table"]) {
			return fmt.Errorf("%w: %s: the file has %v, and the table %v", errAnswer, q.name, ids["file"], ids["table"])
		}
	}
	return nil
}

// medianTimes returns the milliseconds of a request for each layer, and as "plain" those of the file's first page without
// any condition.
func (b *bench) medianTimes(ctx context.Context, n *harness.Node, q attributeQuery, limit int, seed uint64) (map[string]float64, error) {
	connection, err := dialWire(ctx, n.HTTP)
	if err != nil {
		return nil, err
	}
	defer connection.close()
	const (
		turns           = 20
		requestsInATurn = 10
	)
	took := map[string][]float64{}
	random := rand.New(rand.NewPCG(uint64(limit), seed))
	for range turns {
		for _, layer := range []string{"file", "table", "tenth", "plain"} {
			for range requestsInATurn {
				path := q.path(random, layer, b.rowsOf(layer), limit)
				if layer == "plain" {
					path = fmt.Sprintf("%s/file/items?limit=%d", collectionsPath, limit)
				}
				begun := time.Now()
				if err := connection.get(path); err != nil {
					return nil, err
				}
				took[layer] = append(took[layer], milliseconds(time.Since(begun)))
			}
		}
	}
	medians := map[string]float64{}
	for layer, times := range took {
		medians[layer] = summarise(times).Median
	}
	return medians, nil
}

// attributeCrowd sends 50 clients with random filters and sorts to a leader that has no column index yet.
func (b *bench) attributeCrowd(ctx context.Context, cluster *running, leader *harness.Node) error {
	all, err := cluster.client(0)
	if err != nil {
		return err
	}
	defer all.Close()
	before, err := all.Cluster().GetStatus(ctx, &pb.GetStatusRequest{})
	if err != nil {
		return err
	}
	var clients sync.WaitGroup
	until := time.Now().Add(crowdFor)
	visitors := make([]visitor, 50)
	for i := range visitors {
		clients.Go(func() { visitors[i].search(ctx, until, "http://"+leader.HTTP, b.rows, i) })
	}
	peak := 0.0
	for time.Now().Before(until) && clock.Sleep(ctx, 20*time.Millisecond) {
		peak = max(peak, anonymousOf(leader.PID()))
	}
	clients.Wait()
	after, err := all.Cluster().GetStatus(ctx, &pb.GetStatusRequest{})
	if err != nil {
		return err
	}
	b.add("attributes/crowd/peak-memory", "MB", always(300), peak)
	b.add("attributes/crowd/terms", "terms", atMost(1), float64(after.GetTerm()-before.GetTerm()+1))
	var whole, refused float64
	for _, v := range visitors {
		whole += v.whole
		refused += v.refused
		err = errors.Join(err, v.err)
	}
	b.add("attributes/crowd/whole-answers", "answers", goal{}, whole)
	b.add("attributes/crowd/answers-503", "answers", goal{}, refused)
	return err
}

// search sends random queries from a loopback address of its own. Some of its filters cannot use an index.
func (v *visitor) search(ctx context.Context, until time.Time, base string, rows, number int) {
	r := rand.New(rand.NewPCG(4, uint64(number)))
	queries := attributeQueries()
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 1, byte(number+1))}}
	client := &http.Client{Transport: &http.Transport{DialContext: dialer.DialContext}}
	defer client.CloseIdleConnections()
	columns := []string{"name", "district", "value", "status", "kind"}
	for time.Now().Before(until) && v.err == nil {
		path := queries[r.IntN(len(queries))].path(r, "file", rows, []int{10, 100, 1000}[r.IntN(3)])
		switch r.IntN(20) {
		case 0:
			path = fmt.Sprintf("%s/file/items?filter=name+LIKE+'%%25%d'", collectionsPath, r.IntN(1000))
		case 1:
			path = fmt.Sprintf("%s/file/items?filter=value>%d&offset=%d", collectionsPath, r.IntN(rows), r.IntN(rows/2))
		}
		if !strings.Contains(path, "sortby") {
			var keys []string
			for _, i := range r.Perm(len(columns))[:1+r.IntN(3)] {
				keys = append(keys, []string{"", "-"}[r.IntN(2)]+columns[i])
			}
			path += "&sortby=" + strings.Join(keys, ",")
		}
		if err := v.read(ctx, ctx, client, base+path, false); err != nil {
			v.err = fmt.Errorf("%s: %w", path, err)
		}
	}
}

// filteredDownloads compares CSV downloads with ogr2ogr, which reads a GeoPackage of the same rows, and each format with a
// download from a tenth of the rows.
func (b *bench) filteredDownloads(ctx context.Context, repo *parcelRepository, n *harness.Node) error {
	source := filepath.Join(b.scratch, "addresses.gpkg")
	target := filepath.Join(b.scratch, "selected.csv")
	err := convertWithGDAL(ctx, source, repo.path("data/file.csv"), "-oo", "X_POSSIBLE_NAMES=lon", "-oo", "Y_POSSIBLE_NAMES=lat", "-oo", "KEEP_GEOM_COLUMNS=NO",
		"-oo", "AUTODETECT_TYPE=YES", "-lco", "SPATIAL_INDEX=NO")
	if err != nil {
		return err
	}
	download := func(layer, format, filter string) ([]byte, float64, error) {
		return fetch(ctx, http.DefaultClient, n, fmt.Sprintf("%s/%s/items?f=%s&filter=%s", collectionsPath, layer, format, url.QueryEscape(filter)))
	}
	for name, filter := range map[string]string{"a-district": "district = '" + districtName(1) + "'", "a-tenth": "kind = 3", "most": "status = 'open'"} {
		var ratios []float64
		for range b.rounds {
			ours, took, err := download("file", "csv", filter)
			begun := time.Now()
			err = errors.Join(err, convertWithGDAL(ctx, target, source, "-where", filter, "-lco", "GEOMETRY=AS_WKT"))
			ratios = append(ratios, took/milliseconds(time.Since(begun)))
			theirs, readErr := os.ReadFile(target)
			if err := errors.Join(err, readErr, os.Remove(target)); err != nil {
				return err
			}
			if bytes.Count(ours, []byte("\n")) != bytes.Count(theirs, []byte("\n")) {
				return fmt.Errorf("%w: ogr2ogr selects other rows with %s", errAnswer, filter)
			}
		}
		b.add("attributes/download/"+name+"/beside-ogr2ogr", "times", atMost(0.5), ratios...)
	}
	for _, format := range []string{"csv", "gpkg"} {
		var growths []float64
		for range b.rounds {
			_, short, shortErr := download("tenth", format, "kind < 2")
			_, long, err := download("file", format, "kind < 2")
			if err := errors.Join(shortErr, err); err != nil {
				return err
			}
			growths = append(growths, long/short)
		}
		b.add("attributes/download/"+format+"/beside-a-tenth", "times", atMost(12), growths...)
	}
	return nil
}
