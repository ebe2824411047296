package sim

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
)

// newest is the newest format that the build under test knows. Most runs begin at the floor, on the
// release before, and nodes are upgraded while everything else goes on.
const newest = fsm.FormatVersion

// upgrades lets most runs begin with the release before, and schedules the first upgrade of a node.
func (w *world) upgrades() {
	if newest == format.Floor || w.alwaysGated || w.aboutPolicies() || w.chance(0.4) {
		return
	}
	for _, n := range w.nodes {
		n.format = format.Floor
	}
	w.after(w.between(1000, 8000), w.upgrade)
}

// upgrade gives one node another build, and schedules the next upgrade. Sometimes it takes a new build
// back, which the guide to upgrades advises against once the format is in force. The leader does
// not learn of that before it hears from the node again.
func (w *world) upgrade() {
	if w.calm {
		return
	}
	w.after(w.between(500, 6000), w.upgrade)
	n := pick(w, w.nodes)
	switch {
	case n.format < newest:
		n.install(newest)
	case w.harm(0.1, "build taken back"):
		n.install(format.Floor)
		n.takenBack = true
	}
}

// install ends a node's process, if it runs, and gives the next one another build.
func (n *node) install(format uint32) {
	n.w.say("%s gets the build of format %d", n.id, format)
	n.w.count("builds installed")
	n.crash(false, "it gets another build")
	n.format = format
	n.takenBack = false
	n.news++
}

// halts ends a process at the entry that brings a format into force which its build does not know.
// This must not happen to a node whose build is on record and was not taken back.
func (n *node) halts(before *fsm.State) {
	known := before.Node(n.id)
	if known != nil && known.Incarnation == n.incarnation && !n.takenBack {
		n.w.broken("upgrade", "%s halts: it is on record with format %d, and format %d came into force", n.id, known.Format, newest)
	}
	n.tooOld()
}

// tooOld handles a build that is too old for the node's disk, or for the cluster that it wants to
// join. The operator installs the build that the error message names.
func (n *node) tooOld() {
	n.w.count("builds too old")
	n.install(newest)
}

// upgraded gives all nodes the newest build.
func (w *world) upgraded() {
	for _, n := range w.nodes {
		if n.format < newest {
			n.install(newest)
		}
	}
}
