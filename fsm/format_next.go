//go:build honua_next_format

package fsm

import "fmt"

// ahead makes this build, which is for tests of upgrades only, know a format
// that does not exist.
const ahead = 1

// nextFormatDetail stands for a feature of the next format. The audit of a pause mentions it once the format is
// enabled.
func (c *change) nextFormatDetail() string {
	if c.meta.Format < FormatVersion {
		return ""
	}
	return fmt.Sprintf("recorded in format %d", c.meta.Format)
}
