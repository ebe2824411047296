package registry

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestSimultaneousRequestsShareAScan(t *testing.T) {
	for name, test := range map[string]struct {
		kind   string
		states []string
		scans  int64
	}{
		"busy server":   {model.TypePostgreSQL, []string{"1", "2", "3"}, 1},
		"view":          {model.TypePostgreSQL, []string{"", "", ""}, 1},
		"replaced file": {"Fake", []string{"1", "2", "2"}, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			release := make(chan struct{})
			d := &drawing{meanwhile: func() { <-release }}
			r, err := New(Config{
				Drivers: map[string]Driver{test.kind: d}, LookupEnv: os.LookupEnv, ReadFile: os.ReadFile,
				Logger: slog.New(slog.DiscardHandler),
			})
			if err != nil {
				t.Fatal(err)
			}
			source := model.DataSource{ID: "cities", Type: test.kind, ConnectionString: "Host=db"}
			c := mustBuild(t, r, "1", Structural, testModel(source))
			defer c.Release()
			var clients sync.WaitGroup
			for _, state := range test.states {
				d.state.Store(state)
				clients.Go(func() {
					if tileOf(t, c, "cities", geo.Tile{}) == "" {
						t.Errorf("%s: a client gets no tile", name)
					}
				})
				synctest.Wait()
			}
			close(release)
			wait.Done(t, clients.Wait)
			d.state.Store("later")
			if got := tileOf(t, c, "cities", geo.Tile{}); got != fmt.Sprint(test.scans+1) {
				t.Errorf("%s: a later request gets scan %s, want %d", name, got, test.scans+1)
			}
		})
	}
}

func TestOneWaiterTakesOverACancelledScan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		flights := &newTileCache(1 << 20).flights
		first, cancel := context.WithCancel(t.Context())
		release := make(chan struct{})
		scans := 0
		var clients sync.WaitGroup
		request := func(ctx context.Context, want error) {
			clients.Go(func() {
				_, err := flights.do(ctx, tileKey{}, func() (EncodedTile, error) {
					scans++
					select {
					case <-ctx.Done():
						return EncodedTile{}, ctx.Err()
					case <-release:
						return EncodedTile{}, geo.ErrUnavailable
					}
				})
				if !errors.Is(err, want) {
					t.Errorf("got %v, want %v", err, want)
				}
			})
			synctest.Wait()
		}
		request(first, context.Canceled)
		for range 3 {
			request(t.Context(), geo.ErrUnavailable)
		}
		cancel()
		synctest.Wait()
		close(release)
		wait.Done(t, clients.Wait)
		if scans != 2 {
			t.Errorf("%d scans", scans)
		}
	})
}
