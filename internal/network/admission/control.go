package admission

import "context"

type controlKey struct{}

// WithControl returns a context for control work that uses the same code as readers, such as the check of a staged layer.
// Such work must not queue behind readers (I33), and has to limit its own concurrency.
func WithControl(ctx context.Context) context.Context {
	return context.WithValue(ctx, controlKey{}, true)
}

// IsControl reports whether a context comes from WithControl.
func IsControl(ctx context.Context) bool { return ctx.Value(controlKey{}) != nil }
