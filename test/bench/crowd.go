package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	crowdClients = 200
	// crowdFor is how long clients begin new requests. Every fourth client reads slowly during that time.
	crowdFor = 30 * time.Second
)

// crowdPaths returns one path of each public route, and the costly forms of them. TILE stands for a random tile.
func crowdPaths() []string {
	paths := []string{
		"/", "/health/live", "/health/ready", "/health/gitops", "/metrics", "/ui/static/land.json", "/v1/ogc", "/ogc?f=html", "/ogc/api", "/ogc/api?f=html",
		"/ogc/conformance", "/ogc/collections", "/ogc/collections?f=html", "/ogc/tileMatrixSets", "/ogc/tileMatrixSets/WebMercatorQuad",
	}
	for _, path := range []string{
		"", "?f=html", "/queryables", "/sortables", "/schema", "/schema/feature", "/items?limit=40", "/items?limit=40&f=html", "/items?sortby=-name",
		"/items?crs=http://www.opengis.net/def/crs/EPSG/0/3857", "/items?bbox=1,41,5,44", "/items?filter=S_INTERSECTS(geometry,POINT(3%2042))",
		"/items?f=csv", "/items?f=gpkg", "/items/7", "/items/7?f=html", "/tiles", "/tiles/WebMercatorQuad", "/tiles/WebMercatorQuad/TILE",
	} {
		paths = append(paths, "/ogc/collections/borders"+path)
	}
	return paths
}

// writeBorders adds a layer of 40 polygons with 18,000 vertices each: 15 MB.
func (r *repository) writeBorders() {
	const (
		count    = 40
		vertices = 18_000
	)
	features := make([]string, count)
	for id := range features {
		ring := make([]string, vertices+1)
		for i := range ring {
			y, x := math.Sincos(2 * math.Pi * float64(i%vertices) / vertices)
			ring[i] = fmt.Sprintf("[%.6f,%.6f]", float64(1+id%8)+x/2, float64(41+id/8)+y/2)
		}
		features[id] = fmt.Sprintf(`{"type":"Feature","id":%d,"properties":{"name":"District %[1]d"},"geometry":{"type":"Polygon","coordinates":[[%s]]}}`,
			id, strings.Join(ring, ","))
	}
	const folder = "environments/development/"
	r.files[folder+"data/borders.geojson"] = `{"type":"FeatureCollection","features":[` + strings.Join(features, ",\n") + "]}"
	r.files[folder+"datasources.json"] = `{"datasources":[{"id":"borders","type":"GeoJSON","path":"data/borders.geojson"}]}`
	r.files[folder+"metadata.json"] = `{"services":[{"id":"gis","title":"GIS","layers":[
		{"id":"borders","title":"Borders","datasource":"borders","geometryColumn":"geometry","geometryType":"Polygon","srid":4326}]}]}`
}

// crowd sends many visitors to every public route of the leader.
func crowd(ctx context.Context, b *bench) error {
	repo, err := newRepository(b.t, "development")
	if err != nil {
		return err
	}
	repo.writeBorders()
	repo.commit("Publish the borders")
	cluster, err := b.startCluster(ctx, clusterSpec{
		repository: repo.httpURL(), environments: []string{"development"}, pollSeconds: neverSeconds,
	})
	if err != nil {
		return err
	}
	defer cluster.stop()
	all, err := cluster.client(0)
	if err != nil {
		return err
	}
	defer all.Close()
	if err := cluster.awaitHealthy(ctx); err != nil {
		return err
	}
	leader, err := cluster.leader(ctx)
	if err != nil {
		return err
	}
	before, err := all.Cluster().GetStatus(ctx, &pb.GetStatusRequest{})
	if err != nil {
		return err
	}
	busy, cancel := context.WithTimeout(ctx, time.Duration(b.rounds)*crowdFor)
	defer cancel()
	visitors := make([]visitor, crowdClients)
	var group sync.WaitGroup
	for i := range visitors {
		group.Go(func() { visitors[i].browse(ctx, busy, "http://"+leader.HTTP, i) })
	}
	group.Wait()
	after, err := all.Cluster().GetStatus(ctx, &pb.GetStatusRequest{})
	if err != nil {
		return err
	}
	var whole, refused float64
	for _, v := range visitors {
		whole += v.whole
		refused += v.refused
		err = errors.Join(err, v.err)
	}
	b.add("crowd/peak-memory", "MB", atMost(500), peakRSS(leader.PID()))
	b.add("crowd/terms", "terms", atMost(1), float64(after.GetTerm()-before.GetTerm()+1))
	b.add("crowd/whole-answers", "answers", goal{}, whole)
	b.add("crowd/answers-503", "answers", goal{}, refused)
	return err
}

// visitor counts what one client gets. Anything but a whole answer, or 503 with Retry-After, is an error.
type visitor struct {
	whole, refused float64
	err            error
}

// browse asks for random paths from a loopback address of its own, until busy ends.
func (v *visitor) browse(ctx, busy context.Context, base string, number int) {
	random := rand.New(rand.NewPCG(uint64(number), 0))
	paths := crowdPaths()
	slow := number%4 == 0
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 1, byte(number+1))}}
	client := &http.Client{Timeout: 5 * time.Minute, Transport: &http.Transport{DialContext: dialer.DialContext, DisableCompression: number%2 == 0}}
	defer client.CloseIdleConnections()
	for busy.Err() == nil && v.err == nil {
		path := strings.Replace(paths[random.IntN(len(paths))], "TILE", fmt.Sprintf("8/%d/%d", 91+random.IntN(6), 128+random.IntN(6)), 1)
		if err := v.read(ctx, busy, client, base+path, slow); err != nil {
			v.err = fmt.Errorf("%s: %w", path, err)
		}
	}
}

func (v *visitor) read(ctx, busy context.Context, client *http.Client, url string, slow bool) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	if request.URL.Path == "/" {
		request.Header.Set("Accept", "text/html")
	}
	answer, err := client.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	for err == nil {
		if _, err = io.CopyN(io.Discard, answer.Body, 25_000); slow { // 2 Mbit/s
			clock.Sleep(busy, 100*time.Millisecond)
		}
	}
	switch {
	case !errors.Is(err, io.EOF):
		return err
	case answer.StatusCode == http.StatusServiceUnavailable && answer.Header.Get("Retry-After") != "":
		v.refused++
	case answer.StatusCode == http.StatusOK, answer.StatusCode == http.StatusNoContent:
		v.whole++
	default:
		return errors.New(answer.Status)
	}
	return nil
}
