package identity

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
)

func TestIdentity(t *testing.T) {
	open := func(t *testing.T, dir string, hasState bool) *Identity {
		t.Helper()
		i, err := Open(dir, hasState)
		if err != nil {
			t.Fatal(err)
		}
		return i
	}
	for _, test := range []struct {
		name            string
		started, hasLog bool
		sameIncarnation bool
	}{
		{"never ran", false, false, true},
		{"ran and has its log", true, true, true},
		{"ran and lost its log", true, false, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			first := open(t, dir, false)
			err := first.Update(func(c *Directory) {
				c.Started = test.started
				c.ClusterID = "cluster"
			})
			if err != nil {
				t.Fatal(err)
			}
			second := open(t, dir, test.hasLog)
			if same := first.Directory().Incarnation == second.Directory().Incarnation; same != test.sameIncarnation {
				t.Errorf("the same incarnation: %v", same)
			}
			if kept := second.Directory().ClusterID == "cluster"; kept != test.sameIncarnation {
				t.Errorf("the cluster's id is kept: %v", kept)
			}
		})
	}
	t.Run("garbage", func(t *testing.T) {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, directoryFile), []byte("{"), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Open(dir, true); !errors.Is(err, failure.ErrDataDirectory) || !strings.Contains(err.Error(), directoryFile) || !strings.Contains(err.Error(), storage.JoinAnew) {
			t.Errorf("%v", err)
		}
	})
	t.Run("every bit counts", func(t *testing.T) {
		dir := t.TempDir()
		i := open(t, dir, false)
		if err := i.Update(func(c *Directory) {
			c.Started = true
			c.ClusterID = "cluster"
			c.Founders = map[string]string{"a": "a1"}
		}); err != nil {
			t.Fatal(err)
		}
		content, err := os.ReadFile(filepath.Join(dir, directoryFile))
		if err != nil {
			t.Fatal(err)
		}
		everyBitCounts(t, content, func(damaged []byte) (any, bool) { return parse[Directory](damaged) })
	})
	t.Run("of a build before the checksum", func(t *testing.T) {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, directoryFile), []byte("{\n  \"incarnation\": \"a1\",\n  \"started\": true\n}\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if c := open(t, dir, true).Directory(); c.Incarnation != "a1" || !c.Started {
			t.Errorf("%+v", c)
		}
	})
}
