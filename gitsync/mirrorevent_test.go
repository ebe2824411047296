package gitsync

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Each clone is logged with its reason, and with its cost if the server sends all old versions. Nodes fetch in a child.
func TestClonesAreLogged(t *testing.T) {
	for name, filters := range map[string]bool{"with filters": true, "without filters": false} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			if filters {
				s.allowFilters()
			}
			var log bytes.Buffer
			m := s.open(s.httpURL(), inChild(t), func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
			expect := func(commit, content, reason string) {
				t.Helper()
				log.Reset()
				readsContent(t, m, commit, content)
				cloned := strings.Contains(log.String(), "cloning")
				whole := strings.Contains(log.String(), "every version of every file")
				if cloned != (reason != "") || !strings.Contains(log.String(), reason) || whole != (cloned && !filters) {
					t.Errorf("want the reason %q, got the log:\n%s", reason, &log)
				}
			}
			first, old := s.nightly(0)
			expect(first, old, "cloning the repository")
			for night := range byte(3) {
				commit, content := s.nightly(night + 1)
				expect(commit, content, "")
			}
			if !filters { // as after a force push back to a version that was pruned
				expect(first, old, "lacks an object")
			}

			pack := strings.TrimSuffix(mustGlob(t, currentMirror(t, m)+"/objects/pack/*.pack")[0], ".pack")
			for i := range maxPacks {
				for _, kind := range []string{".pack", ".idx"} {
					must(t, os.Link(pack+kind, filepath.Join(filepath.Dir(pack), packName(i)+kind)))
				}
			}
			commit, content := s.nightly(9)
			expect(commit, content, "compact")
		})
	}
}

func TestChildCannotFloodTheLogOrPutTextIntoIt(t *testing.T) {
	var log bytes.Buffer
	w := worker{log: slog.New(slog.NewTextHandler(&log, nil))}
	w.logEvent(eventAfter(eventUnusable, ErrDamaged))
	for range 10 * maxEvents {
		w.logEvent(mirrorEvent{Kind: eventUnusable, Code: "secret"})
	}
	got := log.String()
	if strings.Count(got, "\n") != maxEvents || strings.Contains(got, "secret") || !strings.Contains(got, "code=damaged_object") {
		t.Errorf("the log is:\n%s", got)
	}
}
