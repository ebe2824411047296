package backup

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

func TestUnscheduledBackupRemovesOnlyWhatItsOwnAttemptsHaveLeft(t *testing.T) {
	directory := t.TempDir()
	path := filepath.Join(directory, "upgrade.snap")
	write := func(_ context.Context, w io.Writer, state *fsm.State) error { return fsm.WriteSnapshot(w, state) }
	save := func() error { return SaveAs(t.Context(), path, fsm.New(), write) }
	remove := func() error { return Delete(t.Context(), path) }
	for i, step := range []struct {
		do   func() error
		want string
	}{
		{save, ".other.snap.1.new upgrade.snap"},
		{save, ".other.snap.1.new upgrade.snap"},
		{remove, ".other.snap.1.new"},
		{remove, ".other.snap.1.new"},
	} {
		for _, name := range []string{".upgrade.snap.1.new", ".upgrade.snap.2.new", ".other.snap.1.new"} {
			if err := os.WriteFile(filepath.Join(directory, name), []byte("cut off"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		stepErr := step.do()
		entries, err := os.ReadDir(directory)
		var names []string
		for _, entry := range entries {
			names = append(names, entry.Name())
		}
		if err := errors.Join(stepErr, err); err != nil || strings.Join(names, " ") != step.want {
			t.Errorf("step %d leaves %q, %v; want %s", i, names, err, step.want)
		}
	}
}
