//go:build !unix

package doctor

import "context"

// readAsOwnerOf has nothing to check on systems that run no nodes.
func readAsOwnerOf(context.Context, string, string) (owner string, err error) { return "", nil }
