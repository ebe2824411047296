package backup

import (
	"context"
	"io"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/objectstore"
)

// Store is an objectstore.Directory or an objectstore.Bucket, which document the methods.
type Store interface {
	Path(name string) string
	List(ctx context.Context) ([]objectstore.Object, error)
	Open(ctx context.Context, name string) (io.ReadCloser, error)
	Put(ctx context.Context, name string, write func(io.Writer) error) error
	Remove(ctx context.Context, name string) error
}

// cleanupTime is how long cancelled work may take to remove what it has written.
const cleanupTime = time.Second

// Interruptible calls work, which should use ctx. If ctx ends and work does not, it abandons work, and returns the error of
// ctx. Nothing can cancel a system call on a hung share or a pipe, and a process must be able to exit all the same.
func Interruptible[T any](ctx context.Context, work func() (T, error)) (T, error) {
	var result T
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		result, err = work()
	}()
	select {
	case <-done:
		return result, err
	case <-ctx.Done():
	}
	select {
	case <-done:
		return result, err
	case <-time.After(cleanupTime):
		var none T
		return none, ctx.Err()
	}
}
