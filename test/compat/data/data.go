//go:build linux

// Package data has what released programs wrote: whole clusters with their repositories, which later builds must be
// able to open. The program in test/compat/record created them.
package data

import (
	"embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Clusters returns the names of all recorded clusters.
func Clusters() []string {
	return []string{
		Single, Three, Informed, Gated, Extended, Tagged, Lenient, Narrowed, Checked, Watched, Captured, Projected, Limited,
		Guarded, Incident, Pacific, Team, Tails, Refused, Waiting, Held,
	}
}

// These are the recorded clusters.
const (
	// Single has one node, a deployment in every state that lasts, and a snapshot in the middle of its log.
	Single = "single"
	// Three has three nodes, and all changes are paused.
	Three = "three"
	// Informed has one node of the second release, with targets of notifications and the other news of format 2.
	Informed = "informed"
	// Gated has one node of the third release, with data files in its log, a removed one, and a deployment at a gate.
	Gated = "gated"
	// Tagged has one node of 0.4.0, with data files beside the log, a layer with a filter, and an environment that follows tags.
	Tagged = "tagged"
	// Checked has one node of 0.5.0, with checks, a .csvt file, a broken export that awaits approval, and a dropped commit.
	Checked = "checked"
	// Watched has one node of 0.6.0, with open findings about database rows, a retained policy, and applied settings.
	Watched = "watched"
	// Captured has one node of 0.7.0, with captures that are published, waiting, rejected, rolled back and erased.
	Captured = "captured"
	// Limited is a one-node cluster of 0.8.0 with two captured tables. `honua capture erase` was run on "owners".
	// "parcels" has 5,000 rows, custom change limits, and a capture in each of these states: published, awaiting
	// approval, rejected, and deleted with `honua data remove`.
	Limited = "limited"
	// Guarded is a one-node cluster of 0.9.0. A load of "outages" waits because of its bounds, and "kiosks" was rolled
	// back. A load of "benches" was rejected, and a later commit removed that layer. The last commit deploys nothing.
	Guarded = "guarded"
	// Incident is a one-node cluster of 0.10.0. Production gained the layers "rivers", "lakes" and "roads" in turn, and
	// was rolled back to the version with "lakes". That version is on hold, because a revert to it was then rejected.
	// In staging, a rollback of "trails" awaits approval. Development is paused until PauseEnd.
	Incident = "incident"
	// Team is a one-node cluster of 0.11.0. Development is paused by "admin" without an end, and by "pipeline" until
	// PauseEnd. In staging, a rollback of "trails" awaits approval. In production, a capture of "kiosks" was rolled back,
	// and the layer "zones", in EPSG:3832, has a polygon across 180°.
	Team = "team"
	// Refused is a one-node cluster of 0.12.0. The head of the branch carries three changes that production does not
	// serve, in the layers "undone" (rolled back), "rejected" and "cancelled". A change of "fixed" was rejected, and a
	// later deployment corrected it. "homes" is a live layer without properties. Staging is public: the encoding of its
	// "stops" was guessed, and "departures" (CSV), "events" (GeoJSON) and "markets" (SQLite) have times without a zone.
	Refused = "refused"
	// Waiting is a one-node cluster of 0.12.0, whose production and staging need approval only from the risk High on.
	// In both, an export of "reverted" was rolled back and reverted in Git, and a change of "harmless" was deployed
	// afterwards. Production then rolled back an export of "repeated", which staging lacks. The head has that layer's
	// next export, which awaits approval only because of the rollback. Each layer reads data/LAYER.csv, and the name
	// in the first row of a bad export begins with "Wrong".
	Waiting = "waiting"
	// Held is a one-node cluster of 0.13.0. Production has a gate after the public environment "qa", and the feed
	// "buses". Both serve "schools" from a workbook. Production rejected a change of "parks", whose hold is dormant
	// since a revert. An approved deployment of "wells" and "buses" waits there for a pause without an end, and a newer
	// commit has changed "buses" again. The head changes "roads", which qa rolled back, so its gate is closed.
	Held = "held"
	// Extended has three nodes of 0.3.0, which began with staging alone, and then gained development. Only node2 was
	// restarted since, so it serves development at /ogc, and the others serve staging.
	Extended = "extended"
	// Lenient is a one-node cluster of 0.4.0, whose files later dialects read differently. In production, a hidden row of
	// "hidden" has the id of the visible one, "quoted" has coordinates in quotes, "ruled" and "tagged" have a rule and
	// tags below their header, "towns" has a wrong encoding and a .csvt file, and "sites" is outside its datum. In
	// staging, "budgets" has values of minZoom and time that later dialects refuse.
	Lenient = "lenient"
	// Narrowed is a one-node cluster of 0.4.0. Production first published "homes", "wells" and "trails" whole. Its second
	// version splits "homes" into a public extract and the private "homes-all", makes "wells" private, and requires two
	// approvers. Its applied settings have a shorter poll interval than the node's file.
	Narrowed = "narrowed"
	// Projected is a one-node cluster of 0.7.0, with a capture of the table "places" in EPSG:27200. That release captured
	// only longitudes and latitudes.
	Projected = "projected"
	// Pacific is a one-node cluster of 0.10.0. In production, "zones" (EPSG:3832) and "boundary" (EPSG:3460) have polygons
	// across 180° that are not cut, and "events" has a time without a zone, which is served as UTC.
	Pacific = "pacific"
	// Tails has three nodes of 0.11.0 that were killed with different logs. node3 lacks the token Acknowledged, and only
	// node1, the leader, has the token Uncommitted. The answers and the backup are older than both.
	Tails = "tails"
)

// These are the identities of the tokens at the ends of the logs of Tails.
const (
	Acknowledged = "acknowledged"
	Uncommitted  = "uncommitted"
)

// OpenBackup is the backup in the folder of Narrowed that was saved while everything was public.
const OpenBackup = "open.snap"

// PauseEnd is the time at which the timed pauses in Incident and Team expire.
const PauseEnd = "2100-01-01T00:00:00Z"

// AuditArchive is the file in the folder of Guarded that `honua audit export --append` wrote.
const AuditArchive = "audit.jsonl"

// DatabaseVariable is the name of the environment variable that holds the connection string for captured tables. The
// data sources of the recorded clusters (see Clusters) refer to it.
const DatabaseVariable = "RECORDED_DATABASE"

// CapturedLayers returns the layers that read captured tables in the recorded cluster with the given name. Each layer
// has the same name as its table.
func CapturedLayers(cluster string) []string {
	return map[string][]string{
		Captured:  {"benches", "homes", "kiosks", "trees", "wells"},
		Limited:   {"owners", "parcels"},
		Guarded:   {"kiosks", "outages"},
		Team:      {"kiosks"},
		Projected: {"places"},
	}[cluster]
}

// PointsTable creates a captured table of points. Its arguments are the name and the number of rows.
const PointsTable = `
CREATE TABLE %[1]s (id integer PRIMARY KEY, name text, geom geometry(Point, 4326));
INSERT INTO %[1]s SELECT i, '%[1]s ' || i, ST_Point(10 + i / 1000.0, 50 + i %% 7 / 100.0, 4326) FROM generate_series(1, %[2]d) i`

// PlacesTable creates the table of Projected, near Wellington.
const PlacesTable = `
CREATE TABLE places (id integer PRIMARY KEY, name text, geom geometry(Point, 27200));
INSERT INTO places SELECT i, 'place ' || i, ST_Point(2660000 + 100 * i, 5990000, 27200) FROM generate_series(1, 40) i`

// Placeholder is in the nodes' settings in place of the cluster's folder.
const Placeholder = "/placeholder-of-the-cluster"

//go:embed testdata
var recordings embed.FS

// File returns a recorded file. NODE.snap is the state in a node's directory, backup.snap is a saved backup,
// answers.json has the answers of the command line, and features.json describes the features that were served.
func File(t testing.TB, cluster, name string) []byte {
	t.Helper()
	content, err := recordings.ReadFile("testdata/" + cluster + "/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// Host returns the addresses of a cluster's nodes. They cannot change, because they are in the nodes' directories.
func Host(cluster string) func(i int) string {
	third := map[string]int{
		Single: 1, Informed: 2, Three: 3, Gated: 4, Tagged: 5, Checked: 6, Watched: 7, Captured: 8, Limited: 9,
		Guarded: 10, Incident: 11, Team: 12, Refused: 13, Extended: 14, Lenient: 15, Narrowed: 16, Projected: 17,
		Pacific: 18, Tails: 19, Waiting: 20, Held: 21,
	}[cluster]
	return func(i int) string { return fmt.Sprintf("127.77.%d.%d", third, i+1) }
}

// Options returns the options with which a recorded cluster was started, without its policies.
func Options(cluster string) harness.Options {
	options := harness.Options{Nodes: 1, Host: Host(cluster), Environments: []string{"development", "production"}, Idle: true}
	switch cluster {
	case Three, Extended:
		options.Nodes = 3
		options.Environments = []string{"development", "staging"}
	case Tails:
		options.Nodes = 3
		options.Environments = []string{"development"}
	case Incident, Team, Refused, Waiting, Lenient:
		options.Environments = []string{"development", "staging", "production"}
	case Held:
		options.Environments = []string{"development", "qa", "production"}
	}
	return options
}

// Open prepares a recorded cluster in a new folder, and does not start it. Only one test on this machine can use the
// same cluster at a time, because its addresses are fixed. Others wait until the test ends.
func Open(t testing.TB, cluster string) *harness.Cluster {
	t.Helper()
	lock, err := os.OpenFile(filepath.Join(os.TempDir(), "honua-released-"+cluster+".lock"), os.O_CREATE|os.O_RDWR, 0o666)
	if err == nil {
		t.Cleanup(func() { _ = lock.Close() })
		err = syscall.Flock(int(lock.Fd()), syscall.LOCK_EX)
	}
	if err != nil {
		t.Fatal(err)
	}
	options := Options(cluster)
	// The recorded clusters have no Auth. Their previews stay readable only as `honua dev` runs them (I40).
	options.Launch = func(_ *harness.Node, command *exec.Cmd) *exec.Cmd {
		if command.Path == harness.Binary(t) || command.Path == released.Binary(t, released.Newest) {
			command.Args = append(command.Args, "--dev")
		}
		return command
	}
	c := harness.Start(t, options)
	Unpack(t, cluster, c.Dir)
	if cluster == Extended || cluster == Narrowed {
		LinkRepository(t, cluster, c.Repo.Dir)
	}
	return c
}

// LinkRepository gives the repository in a folder a URL that is the same on every machine, until the test ends. The
// settings file of any other recorded cluster names its new folder, and so counts as changed when the cluster starts.
func LinkRepository(t testing.TB, cluster, dir string) (url string) {
	t.Helper()
	link := "/tmp/honua-released-" + cluster + ".git"
	_ = os.Remove(link) // a test that was killed has left it
	if err := os.Symlink(dir, link); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Remove(link) })
	return "file://" + link
}

// Unpack writes a recorded cluster to a folder: its repository to config, the data of its layers to data, and each node
// to its own folder.
func Unpack(t testing.TB, cluster, dir string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if err := os.RemoveAll(filepath.Join(dir, entry.Name())); err != nil {
			t.Fatal(err)
		}
	}
	unpack := exec.Command("tar", "-xzf", "-", "-C", dir)
	unpack.Stdin = strings.NewReader(string(File(t, cluster, "cluster.tar.gz")))
	if out, err := unpack.CombinedOutput(); err != nil {
		t.Fatalf("unpack the recorded cluster: %v\n%s", err, out)
	}
	files, err := filepath.Glob(filepath.Join(dir, "*", "appsettings.json"))
	if err != nil || len(files) == 0 {
		t.Fatal("the recorded cluster has no settings", err)
	}
	for _, file := range files {
		settings, err := os.ReadFile(file)
		if err == nil {
			err = os.WriteFile(file, []byte(strings.ReplaceAll(string(settings), Placeholder, dir)), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// NewestSnapshot returns the content of the newest snapshot in a node's data directory.
func NewestSnapshot(directory string) ([]byte, error) {
	found, err := filepath.Glob(filepath.Join(directory, "snapshots", "*", "state.bin"))
	if err != nil || len(found) == 0 {
		return nil, fmt.Errorf("%s has no snapshot: %v", directory, err)
	}
	// The names of the folders begin with the term and the index, which do not sort as texts. The times at the end do.
	slices.SortFunc(found, func(a, b string) int { return strings.Compare(taken(a), taken(b)) })
	return os.ReadFile(found[len(found)-1])
}

func taken(file string) string {
	folder := filepath.Base(filepath.Dir(file))
	return folder[strings.LastIndex(folder, "-")+1:]
}

// Questions returns the commands whose answers were recorded. Together they show all records of a cluster.
func Questions(cluster string, c *harness.Cluster) [][]string {
	questions := [][]string{
		{"status"}, {"environment", "list"}, {"deployment", "list"}, {"audit", "list", "--limit", "0"}, {"token", "list"},
		{"settings", "show"}, {"cluster", "members"},
	}
	for _, environment := range c.Environments {
		questions = append(questions, []string{"environment", "show", environment}, []string{"environment", "history", environment},
			[]string{"deployment", "history", "-e", environment})
	}
	if layers := CapturedLayers(cluster); len(layers) > 0 {
		questions = append(questions, []string{"data", "list"})
		for _, layer := range layers {
			questions = append(questions, []string{"capture", "list", layer, "-e", "production"})
		}
	}
	return questions
}
