package web

import (
	"cmp"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/nodecondition"
)

// view has everything that health needs to know of a node at one moment.
type view struct {
	contact Contact
	// initialised means that the cluster has settings.
	initialised  bool
	pollInterval time.Duration
	// replicatedNow is the time of the newest entry that the node has applied.
	replicatedNow time.Time
	environments  []environmentView
	// onlyRequired is the one environment without which the node is not ready, if no peer could take the readers of the
	// others either. If it is "", the node needs all of them.
	onlyRequired string
	// emptyOK means that the node need not serve anything while its cluster has activated nothing.
	emptyOK bool
}

// environmentView has the cluster's decisions about one environment, and what
// this node serves of it. A zero time means never.
type environmentView struct {
	name string
	// served is what this node serves; its digest is empty for nothing.
	served Served
	// active is the version that every node has to serve. It is nil before the first activation.
	active *fsm.Active
	// behindSince is only meaningful while the node is behind.
	behindSince   time.Time
	lastPoll      time.Time
	nextPoll      time.Time
	pollError     string
	pollErrorCode string
	// pause is the pause of the environment or of all environments, or nil. held is the reason why the newest commit is
	// held, or "".
	pause *fsm.Pause
	held  string
	// frozen means that pause is the one of all environments.
	frozen bool
}

// look returns the present view of a node. An environment that the settings no
// longer name is in it only while the node serves it. Before the node has
// applied any entry, the view only has what it serves.
func look(n Node) view {
	state := n.State()
	v := view{contact: n.Contact(), replicatedNow: moment(state.Now())}
	if s := state.Settings(); s != nil {
		v.initialised = true
		v.pollInterval = time.Duration(s.PollInterval) * time.Millisecond
	}
	served := map[string]Served{}
	for _, s := range n.Serving() {
		served[s.Environment] = s
	}
	for e := range state.Environments() {
		s, serving := served[e.Name]
		delete(served, e.Name)
		if !e.Retired || serving {
			v.environments = append(v.environments, environmentView{
				name: e.Name, served: s, active: e.Active, behindSince: behindSince(state, s),
				lastPoll: moment(e.LastPoll), nextPoll: moment(e.NextPoll),
				pollError: pollFailure(e), pollErrorCode: e.PollErrorCode,
				pause: cmp.Or(e.Pause, state.Meta().Freeze), frozen: e.Pause == nil, held: heldFor(state, e),
			})
		}
	}
	for name, s := range served {
		v.environments = append(v.environments, environmentView{name: name, served: s})
	}
	slices.SortFunc(v.environments, func(a, b environmentView) int { return cmp.Compare(a.name, b.name) })
	return v
}

// hideReasons replaces the texts that only people with a role in an environment may read.
func (v view) hideReasons() {
	const hidden = "`honua status` says why"
	for i := range v.environments {
		e := &v.environments[i]
		if e.pause != nil {
			e.pause = &fsm.Pause{Actor: "an operator", Since: e.pause.Since, Reason: hidden}
		}
		if e.pollError != "" {
			e.pollError = hidden
			e.pollErrorCode = "" // it selects the message
		}
		if e.held != "" {
			e.held = hidden
		}
	}
}

// heldFor returns the reason why the newest commit of an environment is held, or "".
func heldFor(state *fsm.State, e *fsm.Environment) string {
	if h := state.Hold(e.Name, e.LatestDigest); h != nil {
		return h.Reason
	}
	if h := state.Hold(e.Name, "commit:"+e.LatestCommit); h != nil {
		return h.Reason
	}
	return ""
}

// serves reports whether the node serves anything of the environment.
func (e environmentView) serves() bool { return e.served.Digest != "" }

// behind reports whether the node serves an earlier activation than it should.
func (e environmentView) behind() bool {
	return nodecondition.Behind(e.served.Epoch, e.served.Index, e.active)
}

// condition returns the node's own view of its condition in an environment.
func (v view) condition(e environmentView) nodecondition.Condition {
	return nodecondition.Facts{Removed: v.contact.Removed, CutOff: !v.connected(), Behind: e.behind()}.Condition()
}

// moment converts Unix milliseconds; 0 is the zero time.
func moment(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}

// pollFailure returns the reason why an environment's last poll failed, or "". A commit that waits for a later format
// is no failure.
func pollFailure(e *fsm.Environment) string {
	if e.PollErrorCode == "" {
		return ""
	}
	return e.PollError
}
