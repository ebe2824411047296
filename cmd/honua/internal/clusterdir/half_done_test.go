package clusterdir

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// Archives are written last, and need settings.json.
func TestHalfDoneChangeSaysWhatIsDoneAndCanBeRepeated(t *testing.T) {
	for want, change := range map[string]func(*Dir, connection.Store) error{
		"nodes.json lists d now, but the install archives were not rewritten": func(d *Dir, contexts connection.Store) error {
			return d.AddNode(must(nodearchive.ParseNode("d=192.0.2.4")), contexts, time.Now())
		},
		"the certificates of a, admin, b, c were renewed, but": func(d *Dir, _ connection.Store) error {
			_, _, err := d.Renew(time.Now(), year)
			return err
		},
	} {
		path, contexts := newDirectory(t)
		dir := open(t, path)
		settings := dir.file(nodearchive.SharedSettings)
		check(t, os.Rename(settings, settings+".away"))
		if err := change(dir, contexts); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		check(t, os.Rename(settings+".away", settings))
		check(t, change(dir, contexts))
	}
}
