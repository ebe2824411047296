package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/honua-io/honua-gitops/internal/git/scaffold"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// tileZoom is the level that a web map of the whole world asks for first. It has sixteen tiles.
const tileZoom = 2

// settled is the time between a deployment and the first look at the map. All three nodes read the points meanwhile, from a
// database on the same machine.
const settled = 3 * time.Second

func randomTile() string {
	return fmt.Sprintf("%s/cities/tiles/WebMercatorQuad/%d/%d/%d", collectionsPath, tileZoom, rand.IntN(1<<tileZoom), rand.IntN(1<<tileZoom))
}

// tiles measures the first tiles of a web map of 200,000 points, from a database and from a file. From the database, it does so
// after a deployment, and again after the table has changed.
func tiles(ctx context.Context, b *bench) (err error) {
	server, end, err := pointServer(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, end()) }()
	if err := os.Setenv(scaffold.ConnectionVariable, server.Net(readerName, readerPassword, "postgres")); err != nil {
		return err
	}
	here := *b
	here.scratch = filepath.Join(b.scratch, "postgis")
	fromDatabase, stop, err := here.smallOf(ctx, neverSeconds, scaffold.PostGISFiles)
	if err != nil {
		return err
	}
	node := fromDatabase.nodes[0]
	clock.Sleep(ctx, settled)
	processes := map[string]int{"node": node.PID, "postgres": server.PID()}
	measured := b.firstTiles(ctx, "tiles/postgis", node.http, processes)
	if measured == nil {
		measured = server.Run(ctx, "postgres", "UPDATE public.cities SET population = 0 WHERE id = 1")
	}
	if measured == nil {
		measured = b.firstTiles(ctx, "tiles/postgis-changed", node.http, processes)
	}
	stop()
	if measured != nil {
		return measured
	}
	here.scratch = filepath.Join(b.scratch, "file")
	fromFile, stop, err := here.small(ctx, neverSeconds)
	if err != nil {
		return err
	}
	defer stop()
	if err := grow(ctx, fromFile, pointCount); err != nil {
		return err
	}
	return b.firstTiles(ctx, "tiles/file", fromFile.nodes[0].http, map[string]int{"node": fromFile.nodes[0].PID})
}

// fewestBytes is less than a tile has that shows a sixteenth of the points.
const fewestBytes = 20_000

// firstTiles reports the sizes of the tiles as browsers get them, how long the first answer for each takes, and how long an
// answer takes later. Eight clients ask at the same time. The layer has answered before, because after a start, a node first
// reads its files. The CPU time for a first answer depends less on what else the machine does.
func (b *bench) firstTiles(ctx context.Context, name, host string, processes map[string]int) error {
	const tiles = 1 << (2 * tileZoom)
	if _, err := transferred(ctx, "http://"+host+itemsPath+"?limit=1"); err != nil {
		return err
	}
	sizes, first := make([]float64, tiles), make([]float64, tiles)
	before := spent(processes)
	clients, within := errgroup.WithContext(ctx)
	clients.SetLimit(connections)
	for i := range tiles {
		clients.Go(func() error {
			begun := time.Now()
			size, err := transferred(within, fmt.Sprintf("http://%s%s/cities/tiles/WebMercatorQuad/%d/%d/%d", host, collectionsPath, tileZoom, i>>tileZoom, i%(1<<tileZoom)))
			if err == nil && size < fewestBytes {
				err = fmt.Errorf("%w: a tile with %d bytes does not show the points", errAnswer, size)
			}
			sizes[i], first[i] = float64(size)/1000, milliseconds(time.Since(begun))
			return err
		})
	}
	if err := clients.Wait(); err != nil {
		return err
	}
	b.add(name+"/size", "KB", always(100), sizes...)
	b.add(name+"/first", "ms", timeOfRelease(), first...)
	for process, after := range spent(processes) {
		b.add(name+"/first/cpu-"+process, "ms", goal{}, milliseconds(after-before[process])/tiles)
	}
	answers, err := requests(ctx, b.rounds, nil, host, randomTile)
	if err != nil {
		return err
	}
	b.add(name+"/time", "ms", timeOfRelease(), answers.latencies...)
	return nil
}

// transferred returns the size of a compressed answer.
func transferred(ctx context.Context, url string) (int64, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, err
	}
	request.Header.Set("Accept-Encoding", "gzip") // the client does not unpack what was asked for in this way
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return 0, fmt.Errorf("%w: %s: %s", errAnswer, url, response.Status)
	}
	return io.Copy(io.Discard, response.Body)
}
