// Package sick checks on real processes that a sick node is no worse than a dead one (I34).
//
// faults.go has the table of faults, and emergency.go the scenario that is played under each. Every case has its own
// cluster with TLS, in its own cell (package cell), so cases can run at the same time. The tests of this package check
// the outcomes, and test/bench also the times.
package sick
