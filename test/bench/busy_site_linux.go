package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	busyEnvironment = "development"
	busyFolder      = "environments/" + busyEnvironment + "/"
	busyPlaces      = 300_000

	busyLayers = `datasources:
  - { id: places, type: CSV, path: data/places.csv, x: lon, y: lat }
  - { id: shelters, type: CSV, path: data/shelters.csv, x: lon, y: lat }
  - { id: gis, type: PostgreSQL, connectionString: "${BENCH_DATABASE}" }
  - { id: archive, type: PostgreSQL, connectionString: "${BENCH_DATABASE}", capture: {} }
services:
  - id: busy
    layers:
      - { id: places, title: Places, datasource: places, idColumn: place_id, geometryType: Point, srid: 4326 }
      - { id: shelters, title: Shelters, datasource: shelters, idColumn: code, geometryType: Point, srid: 4326 }
      - { id: captured, title: Captured, datasource: archive, table: towns, geometryColumn: geom, geometryType: Point, srid: 4326,
          properties: [{ name: name, type: string }, { name: population, type: integer }] }
      - { id: live, title: Live, datasource: gis, table: cities, geometryColumn: geom, geometryType: Point, srid: 4326,
          properties: [{ name: name, type: string }, { name: population, type: integer }] }
`
)

// readLoad is one kind of request.
type readLoad struct {
	name string
	// path is a Lua expression for the path below /ogc/collections/, or empty for the list. r(n) is a random integer from 1 to n.
	path string
}

const (
	// liveFilteredTiles names the load that costs the database most.
	liveFilteredTiles = "live-filtered-tiles"
	// smallPages names the load that keeps most threads runnable.
	smallPages = "small-pages"
)

func readLoads() []readLoad {
	const tile = `/tiles/WebMercatorQuad/7/" .. (40 + r(4)) .. "/" .. (65 + r(4))`
	const liveTile = `"live/tiles/WebMercatorQuad/3/" .. (1 + r(4)) .. "/" .. r(4)`
	const filter = ` .. "?filter=population%3E" .. r(1000000)`
	return []readLoad{
		{smallPages, `"places/items?limit=10&offset=" .. r(1000)`},
		{"large-pages", `"places/items?limit=10000&offset=" .. r(200000)`},
		{"tiles", `"places` + tile},
		{"filtered-tiles", `"places` + tile + filter},
		{"search", `"places/items?limit=10&filter=name%20LIKE%20%27%25" .. (100000 + r(899999)) .. "%25%27"`},
		{"portal", `"places/items?f=html&limit=100&offset=" .. r(200000)`},
		{"file", `"places/files/places.gpkg"`},
		{"captured-pages", `"captured/items?limit=1000&offset=" .. r(10000)`},
		{"live-pages", `"live/items?limit=1000&offset=" .. r(1000)`},
		{"live-tiles", liveTile},
		{liveFilteredTiles, liveTile + filter},
	}
}

// mixedLoad draws each request from all kinds.
func mixedLoad() readLoad {
	var paths []string
	for _, load := range readLoads() {
		paths = append(paths, load.path)
	}
	return readLoad{name: "mixed", path: fmt.Sprintf("({%s})[r(%d)]", strings.Join(paths, ", "), len(paths))}
}

// busySite is a cluster with a large file, a small file, a captured table and a live table.
type busySite struct {
	*harness.Cluster

	t       testing.TB
	scheme  string
	commits int
	// edit makes further changes for each commit. It can be nil.
	edit func()
}

// startBusySite starts a site. The options' Launch can be nil.
func startBusySite(t testing.TB, database string, options harness.Options) *busySite {
	launch := options.Launch
	options.Idle = true
	options.PollSeconds = neverSeconds
	options.Adjust = func(_ *harness.Node, settings harness.Section) {
		delete(settings, "Serilog")
		settings["Ui"] = harness.Section{"Enabled": true} // also through a proxy
	}
	options.Launch = func(n *harness.Node, command *exec.Cmd) *exec.Cmd {
		if launch != nil {
			command = launch(n, command)
		}
		command.Env = append(command.Environ(), "BENCH_DATABASE="+database)
		return command
	}
	s := &busySite{Cluster: harness.Start(t, options), t: t, scheme: "http://"}
	if options.Secure {
		s.scheme = "https://"
	}
	random := rand.New(rand.NewPCG(1, 1))
	places := []byte("place_id,name,population,lon,lat\n")
	for i := range busyPlaces {
		places = fmt.Appendf(places, "%d,Place %07d,%d,%.6f,%.6f\n",
			7*i+3, random.IntN(1e7), random.IntN(1e7), 5+10*random.Float64(), 47+8*random.Float64())
	}
	s.Repo.Write(busyFolder+"data/places.csv", string(places))
	s.Repo.Write(busyFolder+"layers/busy.yaml", busyLayers)
	s.Repo.Write(busyFolder+"metadata.json", `{"include":["layers/*.yaml"],"services":[]}`)
	commit := s.commit()
	for _, n := range s.Nodes {
		n.Start()
	}
	s.AwaitServed(busyEnvironment, commit)
	s.AwaitReady()
	s.AwaitHealthy()
	return s
}

// commit changes one row of the small layer.
func (s *busySite) commit() string {
	s.commits++
	rows := fmt.Appendf(nil, "code,beds,lon,lat\nS0,%d,9,50\n", s.commits)
	for i := 1; i < 50; i++ {
		rows = fmt.Appendf(rows, "S%d,%[1]d,9.%02[1]d,50.0%d\n", i, i%7)
	}
	s.Repo.Write(busyFolder+"data/shelters.csv", string(rows))
	if s.edit != nil {
		s.edit()
	}
	return s.Repo.Commit("Correct a shelter")
}

// deploy deploys the newest commit. That needs an approval if it edits a layer that a rollback has put on hold.
func (s *busySite) deploy(commit string) {
	const approvalPending = 2
	result := s.CLI("environment", "sync", busyEnvironment, "--exit-code")
	if result.Code == approvalPending {
		result = s.Accept(s.AwaitSettled(busyEnvironment).GetCurrentDeployment().GetId(), "--commit", commit, "--approver", "bench")
	}
	result.Expect(s.t, 0)
}

// deployAndRollBack deploys a commit, and returns the milliseconds that the CLI takes to roll it back.
func (s *busySite) deployAndRollBack() float64 {
	s.deploy(s.commit())
	start := time.Now()
	s.CLI("deployment", "rollback", "-e", busyEnvironment, "--reason", "a benchmark").Expect(s.t, 0)
	return milliseconds(time.Since(start))
}

// timeGet returns the milliseconds of one request, and whether it succeeded. It prints why one has failed.
func timeGet(ctx context.Context, n *harness.Node, path string) (float64, bool) {
	start := time.Now()
	response, err := n.Get(ctx, path)
	took := milliseconds(time.Since(start))
	served := err == nil && response.Code == http.StatusOK
	if !served {
		fmt.Fprintf(os.Stderr, "  %s failed after %.0f ms: status %d, error %v: %.500s\n", path, took, response.Code, err, response.Body)
	}
	return took, served
}

// loadResult is what the readers got, per second.
type loadResult struct{ served, refused, megabytes float64 }

// wrkScript counts in the last line of its output. Its argument is a Lua expression for the path.
const wrkScript = `r = math.random
math.randomseed(os.time())
request = function() return wrk.format("GET", %s, {["Accept-Encoding"] = "gzip"}) end
done = function(s) print("totals", s.duration, s.requests, s.errors.status, s.bytes) end
`

// read keeps connections to a node busy with wrk, which takes less CPU time than a client in Go. The result waits for the end.
func (s *busySite) read(n *harness.Node, load readLoad, connections int, length time.Duration) (wait func() loadResult) {
	script := filepath.Join(s.t.TempDir(), "load.lua")
	path := `"/ogc/collections"`
	if load.path != "" {
		path = `"/ogc/collections/" .. ` + load.path
	}
	if err := os.WriteFile(script, fmt.Appendf(nil, wrkScript, path), 0o600); err != nil {
		s.t.Fatal(err)
	}
	command := exec.CommandContext(s.t.Context(), "wrk", "-t1", "-c", strconv.Itoa(connections),
		"-d", strconv.Itoa(int(length.Seconds())), "--timeout", "60s", "-s", script, s.scheme+n.HTTP)
	var output strings.Builder
	command.Stdout = &output
	command.Stderr = &output
	if err := command.Start(); err != nil {
		s.t.Fatal(err)
	}
	return func() loadResult {
		err := command.Wait()
		var microseconds, requests, refused, bytes float64
		totals := regexp.MustCompile(`totals\s.*`).FindString(output.String())
		if _, scanErr := fmt.Sscan(totals, new(string), &microseconds, &requests, &refused, &bytes); err != nil || scanErr != nil {
			s.t.Fatalf("wrk: %v\n%s", err, &output)
		}
		seconds := microseconds / 1e6
		return loadResult{served: (requests - refused) / seconds, refused: refused / seconds, megabytes: bytes / 1e6 / seconds}
	}
}
