// Package clock keeps the time of the cluster on a node, and waits for time to pass.
//
// A node has three clocks. Durations, such as timeouts and rate limits, use the monotonic clock of time.Now. Whatever
// is compared with a replicated time, or becomes one, uses Cluster. The machine's wall clock may be wrong, so only votes
// on the time, reports of skew, TLS and logs use it.
package clock
