package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"text/tabwriter"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// partitionCommand is the first argument of the child process of partition.
const partitionCommand = "partition-child"

// transferCommand is the first argument of the child process that has hosts with slow uplinks.
const transferCommand = "transfer-child"

// measurement is one measurement that can be selected with -run.
type measurement struct {
	name, about string
	// rounds is the number of repetitions without -n.
	rounds int
	run    func(ctx context.Context, b *bench) error
}

func measurements() []measurement {
	return []measurement{
		{"shapes", "every feature through the CLI, gRPC, OGC API and the console, on many shapes of data at two sizes, beside GDAL and PostGIS; Debian packages needed", 3, allShapes},
		{"start", "a restarted follower, and a restarted cluster: start to ready, in turns with the last release", 15, startToReady},
		{"gooddisks", "writes, killed and frozen leaders, and idle CPU and memory, in turns with the last release and etcd; etcd needed", 30, goodDisks},
		{"partition", "a leader whose packets are all dropped, in turns with etcd; etcd, nft and root needed", 30, partition},
		{"sick", "a rollback and a commit under each fault of one node, beside a write to etcd; etcd, root and Debian packages needed", 1, sickNodes},
		{"pauses", "elections after pauses of 0.7 s of the leader, both followers and all nodes, beside the last release", 20, shortPauses},
		{"mixed", "elections in a cluster of the last release and this build, under either leader; a round is a minute", 3, mixedReleases},
		{"slowleader", "steady writes 15 s after the leader's disk became slow, in turns with the last release and etcd; etcd and strace needed", 3, slowLeader},
		{"slowdisks", "a write, a deployment, a rollback and a killed leader at 50, 120 and 250 ms per fsync, in turns with the last release and etcd; etcd and strace needed", 5, slowDisks},
		{"slowstable", "elections under steady writes at 50, 120 and 250 ms per fsync, beside the last release and etcd; a round is a minute; etcd and strace needed", 5, slowStable},
		{"graceful", "SIGTERM to the leader: the longest gap between two accepted writes", 10, graceful},
		{"deploy", "environment sync to served on all nodes: 1 and 100 layers, 3 and 5 nodes", 20, deploy},
		{"webhook", "a webhook at any node to served on all nodes: 1 layer on 3 and 5 nodes, 100 layers on 3", 20, webhook},
		{"deploy10k", "environment sync to served with 10,000 layers, in turns with the last release", 5, deployLarge},
		{"cost-layers", "CPU time of one row, and of a commit that touches no input: 1,000 layers against 100", 9, costOfLayers},
		{"cost-commit", "CPU time of one row among 1,000 layers, after a pause, right after another commit, and in a file above 64 KiB, in turns with the last release", 9, costOfCommit},
		{"cost-environments", "CPU time of one row in one of 30 environments, against 3", 9, costOfEnvironments},
		{"cost-formats", "CPU time of 50 new small CSV layers, against GeoJSON", 3, costOfFormats},
		{"cost-webhook", "webhook to served for one row of a small CSV file, in turns with the last release", 15, costOfWebhook},
		{"cost-plan", "honua plan for one row among 1,000 layers, in turns with the last release", 5, costOfPlan},
		{"cost-idle", "idle CPU and memory with 1 and 100 layers, beside the last release", 3, costOfIdling},
		{"environments", "one commit that touches 1, 10, 100 environments", 5, environments(1, 10, 100)},
		{"environments1000", "one commit that touches 1,000 environments", 3, environments(1000)},
		{"churn", "idle CPU of a leader after 100 read replicas came and went, beside one that saw none", 3, replicaChurn},
		{"replicas", "a file of 50 MB on three voters and two read replicas: when they switch, also with one throttled", 3, replicaSwitch},
		{"console", "the first view of 500 environments, 1,000 deployments and 10,000 layers, and what an open console costs its node; Chromium needed", 3, console},
		{"portal", "the first view of the public list of 10,000 layers, and of a search in it; Chromium needed", 3, portal},
		{"writes", "replicated admin writes and reads through the public API", 5, writes},
		{"etcd", "writes, memory and idle CPU in turns with etcd, if that is on the PATH", 5, besideEtcd},
		{"data", "decisions while a data file of 12.5 MB is stored, and the log of 100 commits beside 50 MB of data", 5, data},
		{"parcels", "ten changed parcels in a file of 95 MB: sync to served beside ogr2ogr, memory, log and elections; GDAL needed", 20, parcels},
		{"parcels10", "ten such files: memory, restart, and the backup and restore of 2 GB; 20 GB of disk needed", 1, manyParcels},
		{"backups", "saving 2 and 21 such files to a file, a pipe and S3: time and memory; 20 GB of disk and 10 GB of memory needed", 3, backups},
		{"transfer-link", "ten changed parcels on uplinks of 100 Mbit/s: bytes and time, in turns with the last release and rsync; root, tc and rsync needed", 3, transferOnSlowLink},
		{"transfer-formats", "the bytes for ten edited, inserted and deleted rows in each format, beside rsync; root, tc, rsync and GDAL needed", 1, transferOfFormats},
		{"transfer-loopback", "ten changed parcels, and a file that changed completely, in turns with the last release", 7, transferOnLoopback},
		{"transfer-memory", "the memory of a node for ten changes in a file of 512 MiB, in turns with the last release; 20 GB of disk needed", 2, transferMemory},
		{"transfer-captures", "the bytes for a capture with ten and with 1 % changed rows; Debian packages needed", 1, transferOfCaptures},
		{"isolation", "a rollback and a small commit while another environment deploys 400 MB, beside the same on the idle cluster", 2, isolation},
		{"compare", "the differences of 1,000,000 features without ids, also on one point", 3, comparison},
		{"diff", "honua diff -o html for 100,000 and 1,000,000 parcels, in turns with the last release and ogr2ogr; GDAL needed", 3, fileDiffs},
		{"diff-scaling", "honua diff for JSON records, beside the last release, and for ten times the columns, vertices, tables and files; GDAL needed", 5, diffScaling},
		{"nightly", "a new leader's first deployment after 1,000 versions of 15 MB, beside one version, from a server with filters", 3, nightly},
		{"history", "snapshot, restore and restart with 1,000 and 100,000 deployments", 5, history},
		{"snapshot-install", "the memory of a follower that installs a snapshot of 1 GB, in turns with the last release; 8 GB of memory needed", 1, snapshotInstall},
		{"features", "OGC API Features from a GeoJSON file with 8 connections", 5, features},
		{"private", "a private layer beside the same one in public", 5, privateLayers},
		{"import", "100 MB of each format into an index, in turns with ogr2ogr and the last release; GDAL needed", 3, imports},
		{"import-excel", "workbooks of 1 and of 40 sheets into indexes, in turns with ogr2ogr; GDAL needed", 5, workbooks},
		{"crowd", "200 visitors, a quarter of them slow, on every public route of a leader with large geometries", 1, crowd},
		{"busy-leader", "elections, rollbacks and a small layer while 64 and 1,000 connections read from the leader; root, wrk and Debian packages needed", 5, busyLeader},
		{"busy-table", "rollbacks of a live layer while its own readers wait for the database; root, wrk and Debian packages needed", 5, busyTable},
		{"busy-layers", "rollbacks while the readers are spread over four live layers; root, wrk and Debian packages needed", 5, busyLiveLayers},
		{"busy-rates", "the rates of those readers alone, in turns with the last release; root, wrk and Debian packages needed", 5, busyRates},
		{"busy-rates-lists", "the same for lists of collections; root, wrk and Debian packages needed", 5, busyLists},
		{"busy-proxies", "health checks and rollbacks from the console while 2,000 connections read through nginx and HAProxy; root, wrk and Debian packages needed", 5, busyProxies},
		{"busy-limits", "mixed load and a rolling restart on three nodes with TLS, in cgroups with a pod's limits; root, wrk and Debian packages needed", 30, busyLimits},
		{"postgis", "the same from a PostGIS on this machine; Debian packages needed", 5, postgis},
		{"attributes", "filters, sorts and downloads of 1,000,000 rows in a file, beside an indexed PostGIS table, the last release and ogr2ogr; Debian packages needed", 3, attributes},
		{"tables", "the plan for a table of 1,000,000 rows, small swaps beside ten times that, and watching 60 and 600 tables; Debian packages needed", 5, tables},
		{"captures", "captures of 100,000 and 1,000,000 rows on three nodes, beside ogr2ogr and the live table; Debian packages needed", 9, captures},
		{"capture-tables", "the CPU time of capturing 20 and 200 changed tables on three nodes; Debian packages needed", 5, manyCaptures},
		{"capture-first", "the first deployment of 20 and of 200 captured tables on three nodes; Debian packages needed", 3, firstCaptures},
		{"capture-projected", "captures of 1,000,000 rows in UTM on three nodes, in turns with ogr2ogr; Debian packages needed", 5, projectedCapture},
		{"editions", "the files of 1,000,000 parcels, in turns with ogr2ogr and nginx, and pinned pages beside ordinary ones; Debian packages needed", 3, editions},
		{"towns", "dense tiles of 50,000 and 500,000 parcels, buildings and streets, and of large polygons, beside ST_AsMVT; Debian packages needed", 5, denseTiles},
		{"lowzoom", "low-zoom tiles of parcels, districts and countries, beside the last release and ST_AsMVT; Debian packages needed", 5, lowZoom},
	}
}

// bench has what a measurement needs.
type bench struct {
	*results
	// rounds is the number of repetitions.
	rounds int
	// environments is the number of environments in a long history.
	environments int
	// importMegabytes is the size of imported files.
	importMegabytes int
	// parcelMegabytes is the size of a file of parcels.
	parcelMegabytes int
	// largeMebibytes is the size of the file for which memory is measured.
	largeMebibytes int
	// bulkMegabytes is the size of the file that is deployed beside small changes.
	bulkMegabytes int
	// versions is the number of nightly commits.
	versions int
	// rows is the number of addresses for attribute queries.
	rows int
	// loads selects the kinds of read load.
	loads *regexp.Regexp
	// connections are the numbers of connections with which each of those is measured.
	connections []int
	// shapes selects the shapes of data.
	shapes *regexp.Regexp
	// faults selects the cases with sick nodes.
	faults *regexp.Regexp
	// ungroupedDatabase leaves the database of those loads in the cgroup of the nodes.
	ungroupedDatabase bool
	// dedicatedDatabase gives that database one CPU, and leaves the others to the nodes and their clients.
	dedicatedDatabase bool
	// program is the honua binary.
	program string
	// launch, if set, changes the command that starts a node of Honua or etcd.
	launch func(*harness.Node, *exec.Cmd) *exec.Cmd
	// scratch is a temporary folder for this measurement.
	scratch string
	// t is the harness's stand-in for a test. It stops the measurement's clusters and servers when that ends.
	t testing.TB
}

// runIn runs work with a copy of b whose files are in dir. Afterwards it stops the clusters and servers that work started.
func (b *bench) runIn(ctx context.Context, dir string, work func(context.Context, *bench) error) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return harness.Outside(ctx, dir, func(t testing.TB) {
		own := *b
		own.scratch = dir
		own.t = t
		if err := work(ctx, &own); err != nil {
			t.Fatal(err)
		}
	})
}

func main() {
	initCell()
	os.Exit(run())
}

func run() int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := dispatch(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		return 1
	}
	return 0
}

// dispatch runs the measurements. If a measurement started this process, it
// runs the command for that.
func dispatch(ctx context.Context, args []string) error {
	if len(args) > 0 {
		switch args[0] {
		case partitionCommand:
			return runPartition(ctx, args[1:])
		case transferCommand:
			return runTransfer(ctx, args[1:])
		case snapshotCommand:
			return runSnapshot(args[1:])
		}
	}
	return measure(ctx, args)
}

func measure(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("bench", flag.ContinueOnError)
	pattern := flags.String("run", ".", "measure what matches this regular expression")
	rounds := flags.Int("n", 0, "repeat so often instead of the usual number")
	out := flags.String("out", filepath.Join("dist", "bench"), "write the results into this folder")
	program := flags.String("honua", "", "measure this binary instead of building one")
	environments := flags.Int("environments", 500, "history: how many environments, with 200 deployments each")
	importMegabytes := flags.Int("import-mb", 100, "import: the size of each file")
	parcelMegabytes := flags.Int("parcels-mb", 95, "parcels, parcels10, backups, transfer-formats, transfer-link, transfer-loopback: the size of each file")
	largeMebibytes := flags.Int("memory-mib", 512, "transfer-memory: the size of the file")
	bulkMegabytes := flags.Int("isolation-mb", 400, "isolation: the size of the other environment's file")
	versions := flags.Int("versions", 1000, "nightly: how many versions of the file")
	rows := flags.Int("rows", 1_000_000, "attributes, capture-projected, captures, diff, editions, tables, transfer-captures: how many rows; at least 20,000")
	loads := new(regexp.Regexp)
	flags.TextVar(loads, "loads", regexp.MustCompile("."), "busy-leader, busy-rates: the kinds of request, as a regular expression")
	connections := flags.Int("connections", 0, "busy-layers, busy-leader, busy-rates, busy-table: how many connections read, instead of 64 and 1,000")
	faults := new(regexp.Regexp)
	flags.TextVar(faults, "faults", regexp.MustCompile("."), "sick: the cases, such as grpc-in-on-leader, as a regular expression")
	shapes := new(regexp.Regexp)
	flags.TextVar(shapes, "shapes", regexp.MustCompile("."), "shapes: the shapes of data, such as parcels or holes, as a regular expression")
	ungrouped := flags.Bool("ungrouped-database", false, "busy-leader, busy-rates: do not give the database a cgroup of its own")
	keep := flags.Bool("keep", false, "keep the folder in which everything ran, and name it")
	list := flags.Bool("list", false, "list what can be measured")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if *list {
		return listMeasurements(os.Stdout)
	}
	matching, err := regexp.Compile(*pattern)
	if err != nil {
		return fmt.Errorf("-run: %w", err)
	}
	scratch, err := os.MkdirTemp("", "honua-bench")
	if err != nil {
		return err
	}
	if *keep {
		fmt.Fprintln(os.Stderr, "everything is in", scratch)
	} else {
		defer os.RemoveAll(scratch)
	}
	if *program == "" {
		*program = filepath.Join(scratch, "honua")
		if err := build(ctx, *program); err != nil {
			return err
		}
	}
	if err := dropFromPageCache(*program); err != nil {
		return err
	}
	report, err := newReport(ctx, *out, os.Stdout)
	if err != nil {
		return err
	}
	for _, m := range measurements() {
		if !matching.MatchString(m.name) || ctx.Err() != nil {
			continue
		}
		b := &bench{results: &results{}, rounds: m.rounds, environments: *environments, program: *program}
		b.importMegabytes = *importMegabytes
		b.parcelMegabytes = *parcelMegabytes
		b.largeMebibytes = *largeMebibytes
		b.bulkMegabytes = *bulkMegabytes
		b.versions = *versions
		b.rows = *rows
		b.loads = loads
		b.connections = []int{64, 1000}
		if *connections > 0 {
			b.connections = []int{*connections}
		}
		b.faults = faults
		b.shapes = shapes
		b.ungroupedDatabase = *ungrouped
		if *rounds > 0 {
			b.rounds = *rounds
		}
		fmt.Fprintf(os.Stderr, "%s: %s\n", m.name, m.about)
		if problem := m.runAndRecord(ctx, b, filepath.Join(scratch, m.name), report); problem != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", m.name, problem))
			fmt.Fprintln(os.Stderr, "bench:", m.name, problem)
		}
	}
	return errors.Join(err, report.close())
}

// runAndRecord measures this build, and then the last release if a verdict depends on it.
func (m measurement) runAndRecord(ctx context.Context, b *bench, dir string, to *report) error {
	var release results
	defer func() { to.record(*b.results, release) }()
	if err := b.runIn(ctx, dir, m.run); err != nil || !b.needRelease() {
		return err
	}
	earlier, err := b.withRelease(released.Newest)
	if err != nil {
		return err
	}
	earlier.results = &release
	fmt.Fprintf(os.Stderr, "%s: the same with %s\n", m.name, lastRelease)
	return earlier.runIn(ctx, dir+"-"+lastRelease, m.run)
}

func listMeasurements(w io.Writer) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, m := range measurements() {
		fmt.Fprintf(table, "%s\t%s\n", m.name, m.about)
	}
	return table.Flush()
}
