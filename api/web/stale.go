package web

import (
	"fmt"
	"strings"
	"time"
)

// StaleHeader is the header of an answer that may be out of date. Its value is
// the codes of the reasons, separated by commas.
const StaleHeader = "Honua-Stale"

// The codes of the reasons why the layers of a node may be out of date.
const (
	staleRemoved    = "removed"
	staleHalted     = "halted"
	staleDisk       = "disk-hangs"
	staleUnwritable = "disk-not-writable"
	staleCatchingUp = "catching-up"
	staleNoLeader   = "no-leader"
	staleBehind     = "behind"
	staleGit        = "git-unavailable"
	staleNotPolled  = "not-polled"
)

// notice is a problem in words, with the remedy.
type notice struct {
	Code    string `json:"code"`
	Message string `json:"message"`
	Remedy  string `json:"remedy"`
}

// stale lists the reasons why the layers of an environment may be out of date.
func (v view) stale(e environmentView, now time.Time) []notice {
	found := v.staleNode()
	add := func(code, remedy, format string, args ...any) {
		found = append(found, notice{Code: code, Message: fmt.Sprintf(format, args...), Remedy: remedy})
	}
	if e.serves() && e.behind() {
		add(staleBehind, "wait for the node to catch up; its log messages say why",
			"this node serves activation %d, the newest is %d", e.served.Index, e.active.Index)
	}
	switch {
	case e.pollError != "":
		add(staleGit, "check the repository, its credentials and the network; polling continues automatically",
			"the last poll failed: %s", e.pollError)
	case v.initialised && !e.lastPoll.IsZero() && now.Sub(e.lastPoll) > v.patience():
		add(staleNotPolled, "see `honua status` for the leader; its log messages say why it does not poll",
			"the last successful poll was at %s", e.lastPoll.Format(time.RFC3339))
	}
	return found
}

// staleNode lists the reasons that concern all environments of the node.
func (v view) staleNode() []notice {
	switch {
	case v.contact.Removed:
		return []notice{{
			staleRemoved, "this node was removed from the cluster, and serves no layers until it has rejoined and caught up",
			"stop it and delete its data directory, or restart it to let it rejoin",
		}}
	case v.contact.Halted != nil:
		return []notice{v.halted()}
	case v.contact.Aside != nil:
		return []notice{{
			staleUnwritable, fmt.Sprintf("this node serves what it has, and takes no part in the cluster: %v", v.contact.Aside),
			"make room, or repair the disk; the node then rejoins automatically",
		}}
	case v.contact.Writing > hangsAfter:
		return []notice{{
			staleDisk, fmt.Sprintf("a write to this node's log has taken %s: its disk hangs", v.contact.Writing.Round(time.Second)),
			"check and repair the disk; the other nodes continue, and you can stop this one",
		}}
	case !v.connected():
		return []notice{{
			staleNoLeader, "no leader is in contact with a majority: nothing new is deployed",
			"bring a majority of the nodes back, and check the network between them",
		}}
	case !v.contact.CaughtUp:
		return []notice{{staleCatchingUp, "this node is reading what it missed", "wait until it has caught up"}}
	}
	return nil
}

func (v view) halted() notice {
	return notice{
		staleHalted, "this node applies nothing any more: " + v.contact.Halted.Error(),
		"repair it as its log messages say; the other nodes continue",
	}
}

// hangsAfter is how long a write to the log may take.
const hangsAfter = 2 * time.Second

// patience returns how long there may be no successful poll without a notice.
func (v view) patience() time.Duration { return 3 * v.pollInterval }

// staleCodes returns the value of the header; empty if nothing is stale.
func staleCodes(notices []notice) string {
	var codes []string
	seen := map[string]bool{}
	for _, n := range notices {
		if !seen[n.Code] {
			seen[n.Code] = true
			codes = append(codes, n.Code)
		}
	}
	return strings.Join(codes, ", ")
}
