package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/testports"
)

// parcelRepository has large files, each of which is a layer. They are committed with git, and never whole in memory.
type parcelRepository struct {
	dir, url string
	bytes    int
	// listener is that of the Git server.
	listener net.Listener
	// edits counts the versions of each file.
	edits []int
	// generation selects other parcels for all files.
	generation uint64
}

func newParcelRepository(ctx context.Context, b *bench) (*parcelRepository, error) {
	root := b.t.TempDir()
	r := &parcelRepository{dir: filepath.Join(root, "parcels"), bytes: b.parcelMegabytes * 1e6}
	if err := os.MkdirAll(r.path("data"), 0o700); err != nil {
		return nil, err
	}
	r.listener = testports.Listen(b.t)
	r.url = gitserver.NewOn(b.t, root, r.listener).URL + "/parcels.git"
	if err := r.git(ctx, "init", "-b", "main", "--separate-git-dir", r.dir+".git"); err != nil {
		return nil, err
	}
	return r, errors.Join(r.git(ctx, "config", "uploadpack.allowFilter", "true"), r.git(ctx, "config", "uploadpack.allowAnySHA1InWant", "true"), r.commit(ctx))
}

func (r *parcelRepository) path(name string) string {
	return filepath.Join(r.dir, "environments", "development", name)
}

func (r *parcelRepository) git(ctx context.Context, args ...string) error {
	command := exec.CommandContext(ctx, "git", append([]string{"-C", r.dir, "-c", "user.name=Bench", "-c", "user.email=bench@example.com", "-c", "pack.compression=1"}, args...)...)
	command.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_NOSYSTEM=1")
	if out, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("git %s: %w: %s", args[0], err, out)
	}
	return nil
}

// commit writes the next version of some files, and packs it, as a Git host has done before anybody asks.
func (r *parcelRepository) commit(ctx context.Context, files ...int) error {
	for _, file := range files {
		if file == len(r.edits) {
			r.edits = append(r.edits, 0)
		}
		r.edits[file]++
		if err := r.write(file); err != nil {
			return err
		}
	}
	var sources, layers []string
	for file := range r.edits {
		sources = append(sources, fmt.Sprintf(`{"id": "parcels%d", "type": "GeoJSON", "path": "data/%[1]d.geojson"}`, file))
		layers = append(layers, fmt.Sprintf(`{"id": "parcels%d", "title": "Parcels", "datasource": "parcels%[1]d", "geometryType": "Polygon", "srid": 4326}`, file))
	}
	return errors.Join(
		os.WriteFile(r.path("datasources.json"), []byte(`{"datasources": [`+strings.Join(sources, ",")+`]}`), 0o600),
		os.WriteFile(r.path("metadata.json"), []byte(`{"services": [{"id": "land", "title": "Land", "layers": [`+strings.Join(layers, ",")+`]}]}`), 0o600),
		r.commitAll(ctx, r.message()))
}

func (r *parcelRepository) commitAll(ctx context.Context, message string) error {
	return errors.Join(r.git(ctx, "add", "-A"), r.git(ctx, "commit", "-m", message), r.git(ctx, "repack", "-d", "--window=0"))
}

func (r *parcelRepository) message() string { return fmt.Sprint("Versions ", r.edits) }

// write writes the current version of a file.
func (r *parcelRepository) write(file int) error {
	return writeParcels(r.path(fmt.Sprintf("data/%d.geojson", file)), r.bytes, r.generation<<32+uint64(file), r.edits[file])
}

// parcelBytes is about the size of one parcel in a file.
const parcelBytes = 472

// writeParcels writes a file of about this size. Versions with the same seed differ in ten parcels.
func writeParcels(path string, bytes int, seed uint64, version int) error {
	out, err := os.Create(path)
	if err != nil {
		return err
	}
	w := bufio.NewWriter(out)
	random := rand.New(rand.NewPCG(1, seed))
	count := bytes / parcelBytes / 10 * 10
	separator := `{"type":"FeatureCollection","features":[`
	for i := range count {
		value := random.IntN(1e6)
		if i%(count/10) == 0 {
			value += version
		}
		fmt.Fprintf(w, "%s\n"+`{"type":"Feature","id":%d,"properties":{"parcel":"P-%07[2]d","street":"Street %d","value":%d,"area":%.2f,"zone":"R%d"},`,
			separator, i+1, random.IntN(900), value, random.Float64()*1e4, i%7)
		x := 7 + random.Float64()
		y := 51 + random.Float64()
		separator = `"geometry":{"type":"Polygon","coordinates":[[`
		for corner := range 13 {
			sin, cos := math.Sincos(float64(corner%12) * math.Pi / 6)
			fmt.Fprintf(w, "%s[%.7f,%.7f]", separator, x+cos/5000, y+sin/5000)
			separator = ","
		}
		fmt.Fprint(w, "]]}}")
	}
	fmt.Fprintln(w, "]}")
	return errors.Join(w.Flush(), out.Close())
}

func (r *parcelRepository) clusterSpec(nodes int) clusterSpec {
	return clusterSpec{repository: r.url, nodes: nodes, environments: []string{"development"}, pollSeconds: neverSeconds}
}

// deploy commits files, and returns the time from the sync until all nodes serve them, and the status afterwards.
func (r *parcelRepository) deploy(ctx context.Context, c *running, files ...int) (time.Duration, *pb.GetStatusResponse, error) {
	all, err := c.client(0)
	if err != nil {
		return 0, nil, err
	}
	defer all.Close()
	if err := r.commit(ctx, files...); err != nil {
		return 0, nil, err
	}
	begun := time.Now()
	if err := synced(ctx, all, r.message(), 50*time.Millisecond); err != nil {
		return 0, nil, err
	}
	took := time.Since(begun)
	status, err := all.Cluster().GetStatus(ctx, &pb.GetStatusRequest{})
	return took, status, err
}

// served waits until some nodes serve a page of every layer.
func (r *parcelRepository) served(ctx context.Context, nodes ...*harness.Node) (err error) {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	for _, n := range nodes {
		for file := range r.edits {
			path := fmt.Sprintf("/ogc/collections/parcels%d/items?limit=1", file)
			for status := 0; status != 200; status, err = get(ctx, "http://"+n.HTTP+path) {
				if !clock.Sleep(ctx, 10*time.Millisecond) {
					return fmt.Errorf("%s does not serve %s: status %d, %w\n%s", n.ID, path, status, err, logTail(n))
				}
			}
		}
	}
	return nil
}

// parcels measures commits that change ten parcels of one large file.
func parcels(ctx context.Context, b *bench) error {
	return errors.Join(parcelsOn(ctx, b, 3, b.rounds, atMost(1.8)), parcelsOn(ctx, b, 1, min(b.rounds, 5), atMost(1)))
}

func parcelsOn(ctx context.Context, b *bench, nodes, rounds int, speed goal) error {
	name := fmt.Sprintf("parcels/%d-nodes/", nodes)
	r, err := newParcelRepository(ctx, b)
	if err != nil {
		return err
	}
	c, err := b.startCluster(ctx, r.clusterSpec(nodes))
	if err != nil {
		return err
	}
	defer c.stop()
	_, first, err := r.deploy(ctx, c, 0)
	if err != nil {
		return err
	}
	var times, ratios, memory []float64
	last := first
	for range rounds {
		var took time.Duration
		took, last, err = r.deploy(ctx, c, 0)
		if err != nil {
			return err
		}
		memory = append(memory, c.largestMemory())
		begun := time.Now()
		converted := filepath.Join(b.scratch, "parcels.gpkg")
		if err := errors.Join(convertWithGDAL(ctx, converted, r.path("data/0.geojson")), os.Remove(converted)); err != nil {
			return err
		}
		times = append(times, milliseconds(took))
		ratios = append(ratios, took.Seconds()/time.Since(begun).Seconds())
	}
	c.stop()
	grown, err := logBytes(filepath.Join(clusterDirectory(c.Nodes[0]), "raft.db"), first.GetAppliedIndex())
	b.add(name+"sync-to-served", "ms", goal{}, times...)
	b.add(name+"beside-ogr2ogr", "times", speed, ratios...)
	b.add(name+"memory-afterwards", "MB", always(200), memory...)
	b.add(name+"log-of-a-commit", "KB", always(64), float64(grown)/float64(rounds)/1e3)
	b.add(name+"elections", "count", always(0.5), float64(last.GetTerm()-first.GetTerm()))
	return err
}

// manyParcels measures ten large files in one commit, a restart with them, and a backup with 22 versions of files.
func manyParcels(ctx context.Context, b *bench) error {
	r, err := newParcelRepository(ctx, b)
	if err != nil {
		return err
	}
	c, err := b.startCluster(ctx, r.clusterSpec(nodeCount))
	if err != nil {
		return err
	}
	defer c.stop()
	ten := []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}
	backup := filepath.Join(b.scratch, "backup.snap")
	if err := b.withMemory(ctx, "parcels10/three-commits", c, func() (err error) {
		for _, files := range [][]int{ten, ten, ten[:2]} {
			if err == nil {
				_, _, err = r.deploy(ctx, c, files...)
			}
		}
		return err
	}); err != nil {
		return err
	}
	if err := r.listener.Close(); err != nil { // the restarts and the restore have to do without Git
		return err
	}
	var restarts []float64
	for _, n := range c.Nodes {
		stopNodes(n)
		begun := time.Now()
		n.Start()
		if err := r.served(ctx, n); err != nil {
			return err
		}
		restarts = append(restarts, milliseconds(time.Since(begun)))
	}
	b.add("parcels10/restart-to-served", "ms", timeOfRelease(), restarts...)
	if err := errors.Join(c.awaitReady(ctx), b.withMemory(ctx, "parcels10/backup", c, func() error { return b.command(ctx, c, "cluster", "snapshot", "save", backup) })); err != nil {
		return err
	}
	c.stop()
	if err := os.RemoveAll(c.Dir); err != nil {
		return err
	}
	empty := b.newCluster(r.clusterSpec(nodeCount))
	empty.start()
	if _, err := empty.leader(ctx); err != nil {
		return err
	}
	return b.withMemory(ctx, "parcels10/restore", empty, func() error {
		if err := b.command(ctx, empty, "cluster", "snapshot", "restore", backup, "--reason", "a measurement", "--yes"); err != nil {
			return err
		}
		// Without Git, a restored environment is private until it is resumed.
		if err := b.command(ctx, empty, "environment", "resume", "development"); err != nil {
			return err
		}
		return r.served(ctx, empty.Nodes...)
	})
}

// command runs the CLI against a cluster.
func (b *bench) command(ctx context.Context, c *running, args ...string) error {
	command := exec.CommandContext(ctx, b.program, slices.Concat(args, []string{"--address", c.Nodes[0].GRPC})...)
	if out, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", command, err, out)
	}
	return nil
}

// largestMemory returns the most megabytes that a node has with its children, without the page cache.
func (c *running) largestMemory() (largest float64) {
	for _, pid := range c.pids() {
		largest = max(largest, anonymousOf(pid))
	}
	return largest
}

// withMemory records how long some work takes, and the peak of largestMemory meanwhile.
func (b *bench) withMemory(ctx context.Context, name string, c *running, work func() error) error {
	begun := time.Now()
	peak, err := c.peakMemory(ctx, work)
	if err == nil {
		b.add(name, "ms", goal{}, milliseconds(time.Since(begun)))
		b.add(name+"/peak-memory", "MB", always(500), peak)
	}
	return err
}
