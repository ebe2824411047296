package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// process is a child process that can be stopped and started again.
type process struct {
	name, program, logFile string
	args                   []string
	// deliver, if set, is called instead of sending a signal.
	deliver func(syscall.Signal) error
	*harness.Process
}

func (p *process) start() (err error) {
	p.Process, err = harness.StartProcess(exec.Command(p.program, p.args...), p.logFile)
	if err != nil {
		return fmt.Errorf("start %s: %w", p.name, err)
	}
	return nil
}

// signal sends a signal, and does not wait for the effect.
func (p *process) signal(s syscall.Signal) error {
	if p.deliver != nil {
		return p.deliver(s)
	}
	return syscall.Kill(p.PID, s)
}

// stop asks the process to end, and kills it if it does not end in time.
func (p *process) stop() {
	if p.Process == nil {
		return
	}
	// An error of the process is in its log. Here it is only important that the
	// process has ended.
	_ = p.Stop(syscall.SIGTERM)
}

// node is one node of a cluster.
type node struct {
	process
	id, dir                  string
	http, grpc, raft, gossip string
	// replica means an ephemeral read replica.
	replica bool
}

func (n *node) settingsFile() string     { return filepath.Join(n.dir, "appsettings.json") }
func (n *node) clusterDirectory() string { return filepath.Join(n.dir, "cluster") }

func (n *node) start() error {
	n.logFile = filepath.Join(n.dir, "honua.log")
	return n.process.start()
}

// awaitReady waits until the node is ready.
func (n *node) awaitReady(ctx context.Context) error {
	for {
		status, err := get(ctx, "http://"+n.http+"/health/ready")
		if err == nil && status == http.StatusOK {
			return nil
		}
		select {
		case <-n.Ended():
			return fmt.Errorf("%s has ended\n%s", n.id, n.logTail())
		default:
		}
		if !clock.Sleep(ctx, 2*time.Millisecond) {
			return fmt.Errorf("%s is not ready: status %d, %w\n%s", n.id, status, errors.Join(err, ctx.Err()), n.logTail())
		}
	}
}

// awaitServed waits until the node serves a path.
func (n *node) awaitServed(ctx context.Context, path string) error {
	return n.awaitStatus(ctx, path, http.StatusOK)
}

// awaitStatus waits until the node answers a path with a status code.
func (n *node) awaitStatus(ctx context.Context, path string, want int) error {
	for {
		status, err := get(ctx, "http://"+n.http+path)
		if err == nil && status == want {
			return nil
		}
		if !clock.Sleep(ctx, time.Millisecond) {
			return fmt.Errorf("%s answers %s with %d, not %d: %w", n.id, path, status, want, errors.Join(err, ctx.Err()))
		}
	}
}

func (n *node) logTail() string {
	const limit = 2000
	content, err := os.ReadFile(n.logFile)
	if err != nil {
		return err.Error()
	}
	return string(content[max(0, len(content)-limit):])
}

func drain(body io.ReadCloser) error {
	_, err := io.Copy(io.Discard, body)
	return errors.Join(err, body.Close())
}
