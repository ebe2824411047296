//go:build linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	readerConnections = 64
	// steadyLoad is how long the leader has to bear readers, and shortPause the longest pause that it has to bear (I33).
	steadyLoad = 3 * time.Second
	shortPause = 700 * time.Millisecond
)

// readers keeps a node busy. It does not hold the node, so other faults can hit it meanwhile.
func (d *Doer) readers(ctx context.Context, a *history.Applied) error {
	i, err := d.choose(a)
	if err != nil {
		return err
	}
	d.release(i)
	a.Note = fmt.Sprintf("%d responses", d.read(ctx, d.Cluster.Nodes[i], a.For))
	return nil
}

// read requests large pages and filtered tiles for a time, and returns the number of successful responses.
func (d *Doer) read(ctx context.Context, n *harness.Node, length time.Duration) int64 {
	ctx, cancel := context.WithTimeout(ctx, length)
	defer cancel()
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: readerConnections}}
	defer client.CloseIdleConnections()
	layer := "http://" + n.HTTP + "/environments/" + d.Environment + "/ogc/collections/cities"
	paths := []string{"/items?limit=10000&", "/items?f=html&", "/tiles/WebMercatorQuad/0/0/0?"}
	var served atomic.Int64
	var readers sync.WaitGroup
	for i := range readerConnections {
		readers.Go(func() {
			for ctx.Err() == nil {
				if fetch(ctx, client, fmt.Sprint(layer, paths[i%len(paths)], "filter=population%3E", rand.IntN(1000))) {
					served.Add(1)
				} else {
					harness.Pause(ctx, 50*time.Millisecond) // the node may be down
				}
			}
		})
	}
	readers.Wait()
	return served.Load()
}

func fetch(ctx context.Context, client *http.Client, url string) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return false
	}
	response, err := client.Do(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	return err == nil && response.StatusCode == http.StatusOK
}

// steady checks that neither readers nor short pauses cause an election (I33).
func (d *Doer) steady(ctx context.Context, a *history.Applied) error {
	defer d.release(d.chooseAll(a)...)
	if err := d.awaitLastingTerm(ctx, nil); err != nil {
		return err
	}
	leader := d.Cluster.Leader()
	term := d.Cluster.Term()
	if d.read(ctx, leader, steadyLoad) == 0 {
		return errors.New("the leader served no reader")
	}
	for _, nodes := range [][]*harness.Node{{leader}, d.Cluster.Others(leader), d.Cluster.Nodes} {
		harness.Pause(ctx, time.Second)
		resume := d.Cluster.Freeze(nodes...)
		harness.Pause(ctx, shortPause)
		resume()
	}
	if now := d.Cluster.Term(); now != term {
		return fmt.Errorf("I33: under readers and short pauses, the term went from %d to %d", term, now)
	}
	return nil
}
