package registry

import (
	"errors"
	"fmt"

	"github.com/honua-io/honua-gitops/internal/geo"
)

var (
	// ErrBusy is the ErrUnavailable of a source that works, but had no free connection in time.
	ErrBusy = fmt.Errorf("%w", geo.ErrUnavailable)
	// ErrConnectionString says that a connection string cannot be understood or expanded on this node.
	ErrConnectionString = errors.New("invalid connection string")
	// ErrUnknownType says that no driver is known for a data source's type.
	ErrUnknownType = errors.New("unknown data source type")
	// ErrConfig says that a Config cannot be used.
	ErrConfig = errors.New("invalid registry configuration")
)
