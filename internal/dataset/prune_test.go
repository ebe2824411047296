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
