package node

import (
	"context"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// descriptorRetryInterval is how long to wait before retrying an open that failed with "too many open files".
const descriptorRetryInterval = 100 * time.Millisecond

// retryingFS retries opening a file until a file descriptor is free, or the node stops. A burst of connections can use up
// all descriptors, and must not be mistaken for a disk failure.
type retryingFS struct {
	durable.FS
	logger *slog.Logger
	// running is the context of Run. Until Run sets it, nothing is retried.
	running atomic.Pointer[context.Context]
}

// retryingFiles returns the file system for the node's state files. A failed write to one of them stops the node, so
// this file system waits for a free file descriptor instead of failing.
func (n *Node) retryingFiles() durable.Files { return durable.Files{FS: n.retrying} }

func (f *retryingFS) OpenFile(name string, flag int, mode os.FileMode) (file durable.File, err error) {
	f.retry(func() error {
		file, err = f.FS.OpenFile(name, flag, mode)
		return err
	})
	return file, err
}

func (f *retryingFS) CreateTemp(directory, pattern string) (name string, file durable.File, err error) {
	f.retry(func() error {
		name, file, err = f.FS.CreateTemp(directory, pattern)
		return err
	})
	return name, file, err
}

func (f *retryingFS) retry(open func() error) {
	err := open()
	if durable.OutOfDescriptors(err) {
		f.logger.Warn("out of file descriptors: raise the limit of this process (LimitNOFILE, ulimit -n)", "error", err)
	}
	ctx := f.running.Load()
	for durable.OutOfDescriptors(err) && ctx != nil && clock.Sleep(*ctx, descriptorRetryInterval) {
		err = open()
	}
}
