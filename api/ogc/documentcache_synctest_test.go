package ogc

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/lru"
)

// A document of the same version stays. One of another version stays only for a multiple of the time that it took to render.
func TestHowLongADocumentIsCached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const renderTime = time.Second
		cache := &documentCache{pages: lru.New[pageKey, *page](maxPages, maxPageBytes)}
		for _, step := range []struct {
			name     string
			after    time.Duration
			version  uint64
			err      error
			rendered bool
		}{
			{"the first request", 0, 1, nil, true},
			{"a new version, too soon", pageShare*renderTime - 1, 2, nil, false},
			{"a new version", 1, 2, nil, true},
			{"the same version, much later", time.Hour, 2, nil, false},
			{"a failure", 0, 3, errors.New("no extent"), true},
			{"after a failure", 0, 3, nil, true},
		} {
			time.Sleep(step.after)
			rendered := false
			_, err := cache.page(pageKey{route: "collections"}, step.version, func() (*page, error) {
				rendered = true
				time.Sleep(renderTime)
				return &page{}, step.err
			})
			if rendered != step.rendered || !errors.Is(err, step.err) {
				t.Errorf("%s: rendered %t, %v", step.name, rendered, err)
			}
		}
	})
}
