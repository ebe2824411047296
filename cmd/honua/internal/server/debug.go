package server

import (
	"bytes"
	"context"
	"fmt"
	"iter"
	"net/http"
	"time"

	"github.com/honua-io/honua-gitops/cluster"
	"github.com/honua-io/honua-gitops/internal/support"
)

// collect returns the files of a support bundle about this node.
func (srv *Server) collect(ctx context.Context, sample bool) iter.Seq[support.File] {
	files := srv.sampled(ctx)
	if !sample {
		files = chained(srv.described(ctx), files, support.NodeFiles(ctx, srv.process.File, srv.config))
	}
	// Profiles are not scrubbed, because they are binary: bytes that look like a
	// secret are a coincidence.
	return chained(support.Scrubbed(files, support.NewScrubber(srv.config.Secrets()...)), profiles(sample))
}

func profiles(sample bool) iter.Seq[support.File] {
	return func(yield func(support.File) bool) {
		if !sample {
			yield(support.Heap("heap.pprof"))
		}
	}
}

// chained returns the files of several sources, one source after the other.
func chained(sources ...iter.Seq[support.File]) iter.Seq[support.File] {
	return func(yield func(support.File) bool) {
		for _, source := range sources {
			for file := range source {
				if !yield(file) {
					return
				}
			}
		}
	}
}

// sampled returns the files of a bundle that change from moment to moment.
func (srv *Server) sampled(ctx context.Context) iter.Seq[support.File] {
	return func(yield func(support.File) bool) {
		_ = yield(answered(ctx, "metrics.prom", srv.metrics.Handler(), "/metrics")) &&
			yield(support.Goroutines("goroutines.txt")) &&
			yield(support.JSON("process.json", support.ThisProcess(srv.process.Started, time.Now()))) &&
			yield(support.JSON("raft.json", srv.raftView()))
	}
}

// described returns the files that describe the node and the cluster.
func (srv *Server) described(ctx context.Context) iter.Seq[support.File] {
	return func(yield func(support.File) bool) {
		if !yield(support.Text("log.txt", srv.process.Recent.Bytes())) || !yield(support.JSON("replicated.json", summarise(srv.cluster.Store().State()))) {
			return
		}
		for _, check := range []string{"live", "ready", "gitops"} {
			if !yield(answered(ctx, "health/"+check+".json", srv.web.Handler(), "/health/"+check)) {
				return
			}
		}
	}
}

// raftView is what one node knows about the raft group.
type raftView struct {
	Status  cluster.Status   `json:"status"`
	Fatal   string           `json:"fatal"`
	Stats   cluster.Stats    `json:"stats"`
	Members []cluster.Member `json:"members"`
}

func (srv *Server) raftView() raftView {
	view := raftView{Status: srv.cluster.Status(), Stats: srv.cluster.Stats(), Members: srv.cluster.Members()}
	if view.Status.Fatal != nil {
		view.Fatal = view.Status.Fatal.Error()
		view.Status.Fatal = nil
	}
	return view
}

// answered calls a handler of this process, without a connection, and returns its answer.
func answered(ctx context.Context, name string, handler http.Handler, path string) support.File {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, path, nil)
	if err != nil {
		return support.File{Name: name, Err: err}
	}
	request.RequestURI = path // as a server sets it; health endpoints compare it with their exact paths
	answer := &heldAnswer{header: http.Header{}, code: http.StatusOK}
	handler.ServeHTTP(answer, request)
	file := support.Text(name, answer.body.Bytes())
	if answer.code != http.StatusOK && answer.code != http.StatusServiceUnavailable {
		file.Err = fmt.Errorf("status %d", answer.code)
	}
	return file
}

// heldAnswer is an http.ResponseWriter that keeps the answer in memory.
type heldAnswer struct {
	header http.Header
	code   int
	body   bytes.Buffer
}

// Header returns the headers of the answer.
func (h *heldAnswer) Header() http.Header { return h.header }

// WriteHeader keeps the status.
func (h *heldAnswer) WriteHeader(code int) { h.code = code }

// Write keeps a part of the body.
func (h *heldAnswer) Write(p []byte) (int, error) { return h.body.Write(p) }
