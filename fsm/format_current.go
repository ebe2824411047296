//go:build !honua_next_format

package fsm

// ahead is how many formats the build is ahead of its release: none.
const ahead = 0

// nextFormatDetail stands for what the next format changes, in a build for tests of upgrades.
func (*change) nextFormatDetail() string { return "" }
