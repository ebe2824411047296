// Package clock reads the wall clock and waits for time to pass. In a build with the tag chaos, a test can skew the wall
// clock.
package clock
