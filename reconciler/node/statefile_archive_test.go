package node

import (
	"bytes"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

// oldHistory is a state file of a Honua.Server that ran here before.
const oldHistory = `{"environment": "my-env", "deployedCommit": "def456a",
  "currentDeployment": {"id": "my-env-20251023-143022", "commit": "def456a", "state": "Completed"},
  "history": [{"id": "my-env-20251020-100000", "commit": "aaa456a", "state": "Completed"}]}`

// A node replaces the state files that it finds, but keeps those with a history that nothing else has.
func TestForeignStateFileIsArchived(t *testing.T) {
	for _, c := range []struct {
		name, found string
		kept        bool
	}{
		{"history of another server", oldHistory, true},
		{"only the deployment of another server", `{"lastSuccessfulDeployment": {"id": "my-env-20251020-100000"}}`, true},
		{"no file of ours", `{"history": [{"id": 17}]}`, true},
		{"no JSON", "\xef\xbb\xbf" + oldHistory, true},
		{"our own, edited", `{"health": "Healthy", "history": [{"id": "my-env-20260102-030405"}, {"id": "my-env-20200101-000000"}]}`, false},
		{"nothing that could be lost", `{"environment": "my-env", "history": []}`, false},
		{"empty", " \n", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLab(t)
			l.begin("points.geojson", "cities") // creates my-env-20260102-030405
			path := filepath.Join(l.dir, "state", labEnvironment+".json")
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(c.found), 0o600)); err != nil {
				t.Fatal(err)
			}
			n := l.open()
			n.ShowViews(t.Context(), l.store.State())
			if again := n.views.inspect(t.Context(), ""); len(again) != 0 {
				t.Errorf("the file that was just written is not as written: %v", again)
			}
			kept, err := os.ReadFile(path + ".kept-1")
			if (c.kept && (err != nil || string(kept) != c.found)) || (!c.kept && !errors.Is(err, fs.ErrNotExist)) {
				t.Errorf("kept %q, %v", kept, err)
			}
			if n.Unwritten() != "" {
				t.Error(n.Unwritten())
			}
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestOnlyAReadableStateFileIsOfferedForImport(t *testing.T) {
	for found, importable := range map[string]bool{oldHistory: true, oldHistory[:40]: false} {
		var log bytes.Buffer
		l := newLab(t)
		l.alter = func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) }
		l.begin("points.geojson", "cities")
		path := filepath.Join(l.dir, "state", labEnvironment+".json")
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(found), 0o600)); err != nil {
			t.Fatal(err)
		}
		n := l.open()
		n.ShowViews(t.Context(), l.store.State())
		if err := n.Close(); err != nil {
			t.Error(err)
		}
		offered := strings.Contains(log.String(), "honua environment import")
		if offered != importable || strings.Contains(log.String(), "no action is needed") == importable {
			t.Errorf("for %q, the log has:\n%s", found, &log)
		}
	}
}

// A backup that somebody copies back is kept too, whether the node runs or not, but the same file is kept only once.
func TestCopiedBackStateFilesAreKeptOnce(t *testing.T) {
	l := newLab(t)
	n := l.open()
	path := filepath.Join(l.dir, "state", labEnvironment+".json")
	n.ShowViews(t.Context(), l.store.State())
	newer := oldHistory + "\n"
	for _, copied := range []string{oldHistory, newer, oldHistory, newer} {
		if err := os.WriteFile(path, []byte(copied), 0o600); err != nil {
			t.Fatal(err)
		}
		if drift := n.views.inspect(t.Context(), labEnvironment); len(drift) != 1 || !drift[0].Corrected {
			t.Error(drift)
		}
	}
	names, err := filepath.Glob(path + "*")
	if err != nil || len(names) != 3 {
		t.Errorf("%q, %v", names, err)
	}
	for i, want := range []string{oldHistory, newer} {
		if found, err := os.ReadFile(names[i+1]); err != nil || string(found) != want {
			t.Errorf("%s holds %q, %v", names[i+1], found, err)
		}
	}
	if err := n.Close(); err != nil {
		t.Error(err)
	}
}

// The file of a cluster's own node names at least one deployment that the cluster knows, not necessarily the newest.
func TestFilesOfThisCluster(t *testing.T) {
	l, _ := deployed(t)
	known := l.environment().CurrentID
	for text, want := range map[string]bool{
		`{"history":[{"id":"forgotten"},{"id":"` + known + `"}]}`: false, `{"history":[{"id":"forgotten"}]}`: true, `{}`: false, `garbage`: true,
	} {
		if foreign(l.store.State(), []byte(text)) != want {
			t.Errorf("%s is of another program: %t", text, !want)
		}
	}
	if inProgress(l.store.State(), &fsm.Environment{Name: "new"}) {
		t.Error("an environment without deployments is about to change")
	}
}

func TestApprovalFileIsForgottenWithItsDeployment(t *testing.T) {
	l := newDataLab(t)
	n := l.open()
	defer n.Close()
	l.beginWithFile("roads")
	for id, watched := range map[string]bool{l.environment().CurrentID: true, l.focus + "-20200101-000000": false} {
		path := filepath.Join(n.config.ApprovalDirectory, id+".json")
		if err := n.views.put(t.Context(), l.focus, path, []byte("{}")); err != nil {
			t.Fatal(err)
		}
		n.views.inspect(t.Context(), "")
		_, err := n.files.ReadFile(path)
		if _, ok := n.views.written[path]; ok != watched || err != nil {
			t.Errorf("%s is watched: %t; %v", id, ok, err)
		}
	}
}
