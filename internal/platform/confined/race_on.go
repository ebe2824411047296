//go:build race

package confined

// underRace switches the limits on memory off, because the race detector needs many times the memory of the program.
const underRace = true
