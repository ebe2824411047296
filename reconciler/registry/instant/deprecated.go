// Package instant keeps the released names of the code that parses dates and timestamps. The code itself is in internal/geo/instant.
//
// Deprecated: kept for programs written against 0.4.0 or earlier. New programs should use only api/client and proto.
package instant

import (
	"time"

	"github.com/honua-io/honua-gitops/internal/geo/instant"
)

// Parse forwards to [instant.Parse].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Parse(text string) (from, to time.Time, ok bool) {
	return instant.Parse(text)
}
