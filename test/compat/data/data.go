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

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Clusters returns the names of all recorded clusters.
func Clusters() []string {
	return []string{Single, Three, Informed, Gated, Tagged, Checked, Watched, Captured, Limited, Guarded, Incident, Team}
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
	// Checked has one node of 0.5.0, with checks, a .csvt file, a broken export that awaits approval, and a withdrawn commit.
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
)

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
		Captured: {"benches", "homes", "kiosks", "trees", "wells"},
		Limited:  {"owners", "parcels"},
		Guarded:  {"kiosks", "outages"},
		Team:     {"kiosks"},
	}[cluster]
}

// Placeholder is in the nodes' settings in place of the cluster's folder.
const Placeholder = "/placeholder-of-the-cluster"

//go:embed testdata
var recordings embed.FS

// File returns a recorded file. NODE.snap is the state in a node's directory, backup.snap is a saved backup, and
// answers.json has the answers of the command line.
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
		Guarded: 10, Incident: 11, Team: 12,
	}[cluster]
	return func(i int) string { return fmt.Sprintf("127.77.%d.%d", third, i+1) }
}

// Options returns the options with which a recorded cluster was started, without its policies.
func Options(cluster string) harness.Options {
	options := harness.Options{Nodes: 1, Host: Host(cluster), Environments: []string{"development", "production"}, Idle: true}
	switch cluster {
	case Three:
		options.Nodes = 3
		options.Environments = []string{"development", "staging"}
	case Incident, Team:
		options.Environments = []string{"development", "staging", "production"}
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
	c := harness.Start(t, Options(cluster))
	Unpack(t, cluster, c.Dir)
	return c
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
