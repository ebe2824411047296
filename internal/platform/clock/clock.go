// Package clock returns the wall clock time for everything that is shown to others or compared with their times. In a
// build with the tag chaos, a test can make the clock wrong.
package clock
