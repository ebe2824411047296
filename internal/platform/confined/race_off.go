//go:build !race

package confined

// underRace is set in builds with the race detector.
const underRace = false
