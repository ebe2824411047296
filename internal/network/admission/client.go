package admission

import (
	"context"

	"github.com/honua-io/honua-gitops/internal/network/remote"
)

type clientKey struct{}

// WithClient returns a context for the work of the client at a network address, with or without a port.
func WithClient(ctx context.Context, address string) context.Context {
	return context.WithValue(ctx, clientKey{}, remote.Client(address))
}

// Client names the client for which a context works. It is empty for the node's own work.
func Client(ctx context.Context) string {
	name, _ := ctx.Value(clientKey{}).(string)
	return name
}
