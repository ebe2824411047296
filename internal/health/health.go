// Package health declares the conditions that `honua status` and /health/ready report, each with its codes and its
// text. The table is in conditions.go. Packages attention and web decide when a condition applies.
//
// docs/reference/status.md is generated from the table. It shows a condition's message, or else its comment, if that
// has the form "NAME means that …".
//
// The packages below this one stay separate, because each serves one decision:
//
//	role      package        subject
//	observes  peerreport     what each peer serves, and which links fail
//	observes  leaderchange   why the leader changed
//	observes  withdrawal     which rollbacks and erasures this node serves
//	decides   nodecondition  whether this node keeps up
//	decides   readiness      whether it should get readers (I23)
//	decides   participation  whether a deployment waits for it (I34)
//	decides   stopcheck      whether it may be stopped
//	reports   attention      the entries of `honua status`
package health

import (
	"fmt"
	"os"
	"slices"
)

// Condition is a kind of Finding. Its Message and Remedy may contain placeholders, such as $directory.
type Condition Finding

// Finding is a condition that applies to a node, an environment or the cluster.
type Finding struct {
	// Code identifies the condition in `honua status`, and HTTPCode in /health/ready and the Honua-Stale header. Both
	// are part of the API. A code is empty if the condition is not reported there.
	Code, HTTPCode string
	Message        string
	// Remedy is empty if there is nothing to do, or if Message is free text that includes the remedy.
	Remedy string
	// DeploymentID names the deployment that the finding is about, if there is one.
	DeploymentID string
	// Informational findings need no action, and do not affect the exit code of `honua status`.
	Informational bool
}

// With fills in the placeholders. It needs one value for each name, in the order of their first use.
func (c Condition) With(values ...any) Finding {
	var names []string
	valueOf := func(name string) string {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
		return fmt.Sprint(values[slices.Index(names, name)])
	}
	c.Message = os.Expand(c.Message, valueOf)
	c.Remedy = os.Expand(c.Remedy, valueOf)
	return Finding(c)
}

// String returns the message followed by the remedy.
func (f Finding) String() string {
	if f.Remedy == "" {
		return f.Message
	}
	return f.Message + "; " + f.Remedy
}
