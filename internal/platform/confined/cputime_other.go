//go:build !linux

package confined

import "time"

// cpuTime returns 0, because it is unknown on this system.
func (p *Process) cpuTime() time.Duration { return 0 }
