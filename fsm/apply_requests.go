package fsm

import (
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// A request is remembered until the first of these limits is reached. An older
// request is refused, because it may have been executed and forgotten.
const (
	maxRequests     = 100_000
	requestLifetime = 24 * 60 * 60 * 1000
	// requestFuture bounds how far ahead of the cluster a caller's clock may be.
	requestFuture = 60 * 60 * 1000
	maxRequestID  = 128
)

// remembered returns the first result of a known request. It refuses a request that may have been forgotten (I3).
func (c *change) remembered() (Result, bool) {
	id := c.envelope.GetRequestId()
	if id == "" {
		return Result{}, false
	}
	deny := func(reason Code, message string) (Result, bool) {
		return Result{Index: c.entry.Index, Refusal: &Refusal{Class: ClassInvalid, Reason: reason, Message: message}}, true
	}
	if len(id) > maxRequestID || strings.ContainsRune(id, 0) {
		return deny(CodeBadRequestID, "a request id has at most 128 bytes and no NUL")
	}
	if first := c.requests.get(id); first != nil {
		if first.Payload != [32]byte(c.envelope.GetChecksum()) || first.Caller != c.actor() {
			return deny(CodeRequestIDReused, "request id "+id+" was used for another request: make a new id")
		}
		again := first.Result
		again.Replayed = true
		return again, true
	}
	issued := c.envelope.GetIssuedAtMs()
	if issued <= c.meta.RequestHorizon || issued < c.now()-requestLifetime {
		return deny(CodeRequestTooOld, "request "+id+" is older than what is remembered: see whether it was executed, then use a new id")
	}
	if ahead := issued - c.now(); ahead > requestFuture {
		if c.meta.Format >= format.ClockAdvice {
			return deny(CodeRequestFromFuture, fmt.Sprintf("request %s was issued %d minutes after the time of the cluster. If the nodes' clocks were just set, the cluster "+
				"follows them within a minute; otherwise see whether the clock is right where it was made. See whether it was executed, then use a new id", id, ahead/60_000))
		}
		if c.meta.Format >= format.ClockCorrection {
			return deny(CodeRequestFromFuture, fmt.Sprintf("request %s was issued %d minutes after the time that the nodes' clocks agree on: "+
				"see whether the clock is right where it was made, and whether it was executed, then use a new id", id, ahead/60_000))
		}
		return deny(CodeRequestFromFuture, "request "+id+" was issued in the future: check the caller's clock, then see whether it was executed, and use a new id")
	}
	return Result{}, false
}

func (c *change) remember(r Result) {
	id := c.envelope.GetRequestId()
	if id == "" {
		return
	}
	request := &Request{
		ID: id, Ordinal: c.ordinal(), IssuedAt: c.envelope.GetIssuedAtMs(), At: c.now(),
		Payload: [32]byte(c.envelope.GetChecksum()), Caller: c.actor(), Result: r,
	}
	c.forgetRequests(maxRequests - 1)
	c.requests.put(request)
}

// forgetRequests drops two requests at most. That is one more than a command
// adds, so the number shrinks without a long pause.
func (c *change) forgetRequests(limit int) {
	for range 2 {
		r := c.requests.by(byAge).first()
		if r == nil || (c.requests.len() <= limit && r.At >= c.now()-requestLifetime) {
			return
		}
		if r.IssuedAt >= c.now() && c.meta.Format >= format.ClusterHorizon {
			return // its caller's clock is fast, and the horizon would pass the cluster's time
		}
		c.requests.drop(r.ID)
		c.meta.RequestHorizon = max(c.meta.RequestHorizon, r.IssuedAt)
	}
}

// keepRequests remembers across a restore the requests that the horizon does not refuse, because their callers' clocks are fast.
func (c *change) keepRequests(before *State) {
	if before.meta.Format < format.ClusterHorizon {
		return
	}
	for r := range tablesOf(before).requests.all("") {
		if r.IssuedAt > c.meta.RequestHorizon {
			kept := *r
			kept.Ordinal = c.ordinal() // one of the backup may have its ordinal
			c.requests.put(&kept)
		}
	}
}
