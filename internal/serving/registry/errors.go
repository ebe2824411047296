package registry

import (
	"errors"
	"fmt"

	"github.com/honua-io/honua-gitops/internal/geo"
)

var (
	// ErrBusy means that a source works, but had no free connection in time.
	ErrBusy = fmt.Errorf("%w", geo.ErrUnavailable)
	// ErrLocked means that another session has locked a table.
	ErrLocked = fmt.Errorf("%w", geo.ErrUnavailable)
	// ErrTimeout means that a source did not answer in time.
	ErrTimeout = fmt.Errorf("%w", geo.ErrUnavailable)
	// ErrUnreachable means that a server accepts no connection. It affects all layers of the source.
	ErrUnreachable = fmt.Errorf("%w", geo.ErrUnavailable)
	// ErrConnectionString says that a connection string cannot be understood or expanded on this node.
	ErrConnectionString = errors.New("invalid connection string")
	// errUnknownType says that no driver is known for a data source's type.
	errUnknownType = errors.New("unknown data source type")
	// errConfig says that a Config cannot be used.
	errConfig = errors.New("invalid registry configuration")
)

// isStall reports whether an error is a lock or a timeout. These usually pass, and say nothing about a layer's definition.
func isStall(err error) bool {
	return errors.Is(err, ErrLocked) || errors.Is(err, ErrTimeout) || errors.Is(err, ErrBusy)
}
