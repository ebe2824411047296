//go:build unix

package harness

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"syscall"
	"time"
)

// readEvery is the pause between two reads of the background reader, on each node and in each environment.
const readEvery = 100 * time.Millisecond

// reader checks I37 in the background. It reads the public layers of every node, without credentials, and judges the reads
// as a client behind a load balancer would. A process that the test has killed or frozen is no longer read.
type reader struct {
	cluster *Cluster
	client  *http.Client
	scheme  string
	ctx     context.Context // of the goroutines of all nodes
	cancel  context.CancelFunc
	done    sync.WaitGroup

	mu      sync.Mutex
	outages []error
}

// startReader starts the reader of a test. Programs that use the harness have readers of their own, or measure idle nodes.
func (c *Cluster) startReader() {
	r := &reader{cluster: c, scheme: "http://"}
	var anonymous *tls.Config
	if c.options.Secure {
		anonymous = c.TLS(Credentials{})
		r.scheme = "https://"
	}
	r.client = &http.Client{Transport: &http.Transport{TLSClientConfig: anonymous}, Timeout: requestWithin}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	c.reader = r
	if _, program := c.t.(*Standin); program {
		r.cancel()
	}
	for _, n := range c.Nodes {
		r.watch(n)
	}
}

// StopReader ends the check of I37, and fails the test if reads have failed so far. A test calls it before it causes a
// fault that fails reads, or measures something that reads would change. Killing or freezing a node needs no such call.
func (c *Cluster) StopReader(reason string) {
	c.t.Helper()
	c.t.Logf("the background reader stops: %s", reason)
	c.reader.stop()
}

func (r *reader) stop() {
	r.cancel()
	r.done.Wait()
	r.client.CloseIdleConnections()
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, outage := range r.outages {
		r.cluster.t.Errorf("I37: %v", outage)
	}
	r.outages = nil
}

func (r *reader) watch(n *Node) {
	for _, environment := range r.cluster.Environments {
		r.done.Go(func() { r.readUntilStopped(n, environment) })
	}
}

func (r *reader) readUntilStopped(n *Node, environment string) {
	var process *Process
	var layers *layerReads
	for ; r.ctx.Err() == nil; Pause(r.ctx, readEvery) {
		if current := n.current(); current != process {
			process = current
			layers = &layerReads{}
		}
		if process != nil && process.undisturbed() {
			r.readNext(n, process, "/environments/"+environment+"/ogc/collections", layers)
		}
	}
}

// readNext reads the layer whose turn it is.
func (r *reader) readNext(n *Node, process *Process, collections string, layers *layerReads) {
	if layers.roundIsOver() {
		layers.beginRound(r.list(n, collections))
	}
	id, ok := layers.next()
	if !ok {
		return
	}
	path := collections + "/" + url.PathEscape(id) + "/items?limit=1"
	response, err := r.get(n, path)
	if err != nil && !isRefusal(err) {
		return // a slow machine, or the test's own certificates
	}
	result := read{at: time.Now(), code: response.Code, digest: response.Digest(), detail: fmt.Sprintf("%.300s", response.Body)}
	if err != nil {
		result.detail = err.Error()
	}
	if result.code != http.StatusOK && (!r.getsReaders(n) || !process.undisturbed()) {
		layers.excuse(id)
		return
	}
	if outage := layers.record(id, result); outage != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.outages = append(r.outages, fmt.Errorf("%s: %s: %w", n.ID, path, outage))
	}
}

// getsReaders reports whether a load balancer could not spare readers the node: it is ready, or no node is although all run.
func (r *reader) getsReaders(n *Node) bool {
	if r.isReady(n) {
		return true
	}
	return !slices.ContainsFunc(r.cluster.Nodes, func(other *Node) bool {
		process := other.current()
		return process == nil || !process.undisturbed() || r.isReady(other)
	})
}

func (r *reader) isReady(n *Node) bool {
	response, err := r.get(n, "/health/ready")
	return err == nil && response.Code == http.StatusOK
}

// list returns the ids of the collections, or none if the node does not list them.
func (r *reader) list(n *Node, path string) []string {
	response, err := r.get(n, path)
	if err != nil {
		return nil
	}
	ids, _ := response.collections() // the reads of the known layers show a failure
	return ids
}

func (r *reader) get(n *Node, path string) (Response, error) {
	request, err := http.NewRequestWithContext(r.ctx, http.MethodGet, r.scheme+n.HTTP+path, nil)
	if err != nil {
		return Response{}, err
	}
	return send(r.client, request)
}

// isRefusal reports whether the node has refused or closed the connection.
func isRefusal(err error) bool {
	causes := []error{syscall.ECONNREFUSED, syscall.ECONNRESET, io.EOF, io.ErrUnexpectedEOF}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}
