package dataset

import (
	"errors"
	"os"
	"testing"
)

func TestPruneWithoutAFolderOrAfterTheEnd(t *testing.T) {
	l := newLab(t)
	c := l.start(Config{})
	c.Discard(l.commit(pointsFile(1)))
	l.must(os.RemoveAll(c.config.Directory))
	l.must(c.Prune(nil, nil))
	l.must(os.WriteFile(c.config.Directory, nil, 0o600))
	l.must(c.Prune(nil, nil))
	c.Close()
	if _, err := c.Open(t.Context(), l.commit(pointsFile(1))); !errors.Is(err, ErrClosed) || !errors.Is(c.Prune(nil, nil), ErrClosed) {
		t.Error(err)
	}
}

func keep(specs ...Spec) (kept []Kept) {
	for _, spec := range specs {
		kept = append(kept, Kept{Key: spec.Key(), Files: spec.Files})
	}
	return kept
}

func TestImportsContinueWhilePruneDeletes(t *testing.T) {
	l := newLab(t)
	spec := l.commit(pointsFile(1))
	l.must(l.start(Config{}).Import(t.Context(), spec, nil))
	c := l.start(Config{})
	deletions := 0
	c.removeAll = func(path string) error {
		if !c.mu.TryLock() {
			return errors.New("the cache is locked during a deletion")
		}
		c.mu.Unlock()
		deletions++
		l.open(c, spec)
		return os.RemoveAll(path)
	}
	l.must(c.Prune(nil, nil))
	if deletions != 1 {
		t.Errorf("%d deletions, want 1", deletions)
	}
	l.expectOnDisk(spec)
}
