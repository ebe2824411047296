package web

import (
	"fmt"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/health"
)

// staleHeader is the header of an answer that may be out of date. Its value is
// the codes of the reasons, separated by commas.
const staleHeader = "Honua-Stale"

// notice is a problem in words, with the remedy.
type notice struct {
	Code    string `json:"code"`
	Message string `json:"message"`
	Remedy  string `json:"remedy"`
}

func noticeOf(f health.Finding) notice { return notice{f.HTTPCode, f.Message, f.Remedy} }

// notices never returns nil, which would be null in JSON.
func notices(findings ...health.Finding) []notice {
	list := []notice{}
	for _, f := range findings {
		list = append(list, noticeOf(f))
	}
	return list
}

// notice converts a finding about the environment, and names the environment in it.
func (e environmentView) notice(f health.Finding) notice {
	f.Message = "environment " + e.name + ": " + f.Message
	return noticeOf(f)
}

// stale lists the reasons why the layers of an environment may be out of date.
func (v view) stale(e environmentView, now time.Time) []notice {
	found := v.staleNode()
	if e.serves() && e.behind() {
		behind := health.Behind.With(e.name, e.name)
		behind.Message += fmt.Sprintf(" (it serves activation %d, the newest is %d)", e.served.Index, e.active.Index)
		found = append(found, noticeOf(behind))
	}
	switch {
	case e.pollError != "":
		found = append(found, noticeOf(health.PollFailure(e.pollErrorCode, e.pollError)))
	case v.initialised && !e.lastPoll.IsZero() && now.Sub(e.lastPoll) > v.patience():
		found = append(found, noticeOf(health.NotPolled.With(e.lastPoll.Format(time.RFC3339))))
	}
	return found
}

// staleNode lists the reasons that concern all environments of the node.
func (v view) staleNode() []notice {
	switch {
	case v.contact.Removed:
		return notices(health.Removed.With())
	case v.contact.Halted != nil:
		return notices(health.Halted.With(v.contact.Halted))
	case v.contact.Aside != nil:
		return notices(health.DiskNotWritable.With(v.contact.Aside))
	case v.disk().Hangs():
		return notices(v.disk().Findings()...)
	case !v.connected() && v.disk().Slow():
		return notices(health.NoLeaderForDisks.With("this node"))
	case !v.connected():
		return notices(health.NoLeader.With("a majority of the"))
	case !v.contact.CaughtUp:
		return notices(health.CatchingUp.With())
	}
	return nil
}

func (v view) disk() health.Disk {
	return health.Disk{Fsync: v.contact.Fsync, Writing: v.contact.Writing}
}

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
