//go:build !chaos

package clock

import "time"

// Now returns the same as time.Now.
func Now() time.Time { return time.Now() }
