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

// descriptorRetryInterval is the backoff after a file could not be opened for lack of a descriptor.
const descriptorRetryInterval = 100 * time.Millisecond

// retryingFS waits for a free file descriptor while the node runs. It is for the files whose failed write ends the node,
// which too many connections must not do.
type retryingFS struct {
	durable.FS
	logger *slog.Logger
	// running is the context of Run, or nil before that.
	running atomic.Pointer[context.Context]
}

// records is the file system for the files without which the node must not go on.
func (n *Node) records() durable.Files { return durable.Files{FS: n.retrying} }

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
