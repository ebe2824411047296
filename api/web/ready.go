package web

import (
	"net/http"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/health/readiness"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// readyDocument is the answer of /health/ready. It says what is wrong and what to do.
type readyDocument struct {
	Status       status   `json:"status"`
	Ready        bool     `json:"ready"`
	NodeID       string   `json:"nodeId"`
	LeaderID     string   `json:"leaderId"`
	AppliedIndex uint64   `json:"appliedIndex"`
	Reasons      []notice `json:"reasons"`
	// Warnings are problems of the node that do not affect what it serves.
	Warnings     []notice           `json:"warnings"`
	Environments []readyEnvironment `json:"environments"`
}

type readyEnvironment struct {
	Name         string   `json:"name"`
	ServedIndex  uint64   `json:"servedIndex"`
	ServedDigest string   `json:"servedDigest"`
	ActiveIndex  uint64   `json:"activeIndex"`
	ActiveDigest string   `json:"activeDigest"`
	Stale        []notice `json:"stale"`
	// Waiting lists the reasons why new commits are not deployed, such as a pause.
	Waiting   []notice   `json:"waiting"`
	LastPoll  *time.Time `json:"lastPoll"`
	NextPoll  *time.Time `json:"nextPoll"`
	PollError string     `json:"pollError,omitempty"`
}

// ready answers 200 while the node serves an activated version of every
// environment that it needs, and has not halted. If that may be out of date, the
// body and staleHeader say so. It also has to keep up with its peers (I23).
func (h *Health) ready(w http.ResponseWriter, r *http.Request) {
	v := look(h.node)
	if h.terse {
		v.hideReasons()
	}
	query := r.URL.Query()
	v.emptyOK = query.Get("emptyok") == "true"
	document, stale := h.check(v, readiness.Purpose(query.Get("for")))
	if stale != "" {
		w.Header().Set(staleHeader, stale)
	}
	answer(w, codeOf(document.Status), document)
}

// Ready reports whether /health/ready answers 200.
func (h *Health) Ready() bool {
	document, _ := h.check(look(h.node), readiness.Ordinary)
	return document.Ready
}

// check is like readyDocumentOf, and adds the reasons that depend on the peers and on the process.
func (h *Health) check(v view, purpose readiness.Purpose) (document readyDocument, stale string) {
	var own *pb.PeerReport
	if h.member != nil {
		own = h.member.Served()
	}
	facts := h.readinessFacts(v, own, h.now())
	if !facts.PeerServesMore {
		v.onlyRequired = own.GetEnvironment()
	}
	document, stale = readyDocumentOf(v, h.clusterTime())
	h.wasReady.Store(document.Ready && len(readiness.Check(facts, readiness.Ordinary)) == 0)
	if v.emptyOK && v.clusterIsEmpty() { // after wasReady, because a node without layers has earned no grace period
		document.Warnings = append(document.Warnings, document.Reasons...)
		document.Reasons = []notice{}
		document.Ready = true
		document.Status = degraded
	}
	for _, reason := range readiness.Check(facts, purpose) {
		document.Reasons = append(document.Reasons, noticeOf(readinessConditions[reason].With()))
	}
	if h.stopping.Load() {
		document.Reasons = append(document.Reasons, noticeOf(health.Stopping.With()))
	}
	if len(document.Reasons) > 0 {
		document.Ready = false
		document.Status = unhealthy
	}
	return document, stale
}

// readyDocumentOf judges a view; it also returns the value of staleHeader.
func readyDocumentOf(v view, now time.Time) (document readyDocument, stale string) {
	document = readyDocument{
		NodeID: v.contact.NodeID, LeaderID: v.contact.LeaderID, AppliedIndex: v.contact.AppliedIndex,
		Reasons: append(v.notReady(), v.replicaNotReady(now)...), Warnings: v.warnings(now), Environments: []readyEnvironment{},
	}
	_, unserved := v.unserved()
	document.Warnings = append(document.Warnings, unserved...)
	all := v.staleNode()
	for _, e := range v.environments {
		found := v.stale(e, now)
		all = append(all, found...)
		document.Environments = append(document.Environments, readyOf(e, found))
	}
	document.Ready = len(document.Reasons) == 0
	switch {
	case !document.Ready:
		document.Status = unhealthy
	case len(all) > 0 || len(document.Warnings) > 0:
		document.Status = degraded
	}
	return document, staleCodes(all)
}

// notReady lists the reasons why the node should get no requests.
func (v view) notReady() []notice {
	if !v.condition(environmentView{}).Ready(v.contact.Replica != nil) { // whatever it serves
		return v.staleNode()
	}
	reasons := []notice{}
	if v.contact.Halted != nil {
		reasons = append(reasons, noticeOf(health.Halted.With(v.contact.Halted)))
	}
	required, _ := v.unserved()
	reasons = append(reasons, required...)
	if v.servesAny() || len(reasons) > 0 {
		return reasons
	}
	if waiting := v.staleNode(); len(waiting) > 0 {
		return append(waiting, noticeOf(health.NothingServed.With()))
	}
	for _, e := range v.environments {
		if e.pollError != "" {
			reasons = append(reasons, e.notice(health.PollFailure(e.pollErrorCode, e.pollError)))
		}
	}
	return append(reasons, noticeOf(health.NothingActivated.With()))
}

// clusterIsEmpty reports whether the node knows that its cluster has activated nothing. A node that has no leader, or has not
// caught up, cannot know that: it may have lost its disk.
func (v view) clusterIsEmpty() bool {
	isCurrent := v.initialised && len(v.staleNode()) == 0
	isActive := func(e environmentView) bool { return e.active != nil || e.serves() }
	return isCurrent && !slices.ContainsFunc(v.environments, isActive)
}

func (v view) servesAny() bool { return slices.ContainsFunc(v.environments, environmentView.serves) }

// unserved lists the active environments that the node lacks: those without which it is not ready, and the others.
func (v view) unserved() (required, optional []notice) {
	requiresAll := v.onlyRequired == "" || !v.servesAny()
	for _, e := range v.environments {
		switch {
		case e.serves() || e.active == nil:
		case requiresAll || e.name == v.onlyRequired:
			required = append(required, e.notice(health.NotServing.With(e.active.Index)))
		default:
			optional = append(optional, e.notice(health.NotServing.With(e.active.Index)))
		}
	}
	return required, optional
}

func readyOf(e environmentView, stale []notice) readyEnvironment {
	r := readyEnvironment{
		Name: e.name, Waiting: e.waiting(), ServedIndex: e.served.Index, ServedDigest: e.served.Digest, Stale: stale,
		LastPoll: present(e.lastPoll), NextPoll: present(e.nextPoll), PollError: e.pollError,
	}
	if r.Stale == nil {
		r.Stale = []notice{}
	}
	if e.active != nil {
		r.ActiveIndex = e.active.Index
		r.ActiveDigest = e.active.Digest
	}
	return r
}

// present returns a time for JSON in whole seconds, or nil for never.
func present(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.Truncate(time.Second)
	return &t
}
