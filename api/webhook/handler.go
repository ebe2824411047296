package webhook

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/remote"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Bounds of one delivery.
const (
	// maxBodyBytes is the largest body that is read.
	maxBodyBytes = 1 << 20
	// readTimeout limits the time for reading a body.
	readTimeout = 10 * time.Second
	// storeTimeout is less than the ten seconds after which GitHub gives up.
	storeTimeout = 8 * time.Second
	// retryAfter is the value of Retry-After for a sender that has to wait, in seconds.
	retryAfter = 10
	// shownBytes limits how much of a sender's text is repeated.
	shownBytes = 64
)

// Handler answers deliveries.
type Handler struct {
	Config
	sources   *sources
	accepted  *rate.Limiter
	bodySlots chan struct{}
}

// ServeHTTP answers one delivery.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	o := h.deliver(w, r)
	h.Observe(o.provider, o.result)
	if o.err != nil {
		h.Logger.WarnContext(r.Context(), "a webhook was refused", "provider", o.provider, "result", o.result,
			"source", remote.Host(r.RemoteAddr), "error", o.err)
	} else {
		h.Logger.DebugContext(r.Context(), "a webhook was received", "provider", o.provider, "result", o.result,
			"source", remote.Host(r.RemoteAddr), "branches", o.answer.Branches, "reason", o.answer.Reason)
	}
	o.write(w)
}

func refusal(name string, status int, result string, err error) outcome {
	return outcome{provider: name, status: status, result: result, err: err, detail: err.Error()}
}

var (
	errMethod = errors.New("deliveries are sent with POST")
	errTooBig = fmt.Errorf("the body has more than %d bytes", maxBodyBytes)
	errOften  = errors.New("too many deliveries: wait and try again")
	errBody   = errors.New("the body could not be read")
	errStore  = errors.New("the delivery could not be stored: try again")
	errSecret = errors.New("this node cannot read its webhook secret; its log messages say why")
)

// deliver handles a delivery. The sender is not known at first, so it checks
// the limits, then the signature, and only then reads the payload.
func (h *Handler) deliver(w http.ResponseWriter, r *http.Request) outcome {
	const unknown = "unknown"
	if r.Method != http.MethodPost {
		return refusal(unknown, http.StatusMethodNotAllowed, resultMethod, errMethod)
	}
	if !h.sources.allow(r.RemoteAddr, h.Now()) {
		return refusal(unknown, http.StatusTooManyRequests, resultRateLimited, errOften)
	}
	sender, wrong := recognise(r.Header, h.Provider)
	if r.ContentLength > maxBodyBytes {
		return refusal(sender.name, http.StatusRequestEntityTooLarge, resultTooLarge, errTooBig)
	}
	if wrong != nil {
		return refusal(sender.name, http.StatusUnauthorized, resultUnauthorized, wrong)
	}
	body, refused := h.body(w, r, sender.name)
	if refused != nil {
		return *refused
	}
	secret, err := h.Secret()
	if err == nil && secret == "" {
		err = errors.New("GitOps.Webhook.Secret is empty once it is expanded")
	}
	if err != nil {
		return outcome{provider: sender.name, status: http.StatusServiceUnavailable, result: resultUnavailable, err: err, detail: errSecret.Error()}
	}
	err = sender.verify(unverifiedDelivery{header: r.Header, body: sender.signed(r.Header, body), now: h.ClusterTime()}, secret)
	if _, ping := sender.kind(r.Header); ping && sender.barePings && errors.Is(err, errUnsigned) {
		return outcome{provider: sender.name, status: http.StatusOK, result: resultPing} // answering a test without a signature is safe, because it changes nothing
	}
	if err != nil {
		return refusal(sender.name, http.StatusUnauthorized, resultUnauthorized, err)
	}
	return h.believed(r, sender, body)
}

// body reads the whole body. If that fails, it returns the outcome of the delivery instead.
func (h *Handler) body(w http.ResponseWriter, r *http.Request, name string) ([]byte, *outcome) {
	select {
	case h.bodySlots <- struct{}{}:
		defer func() { <-h.bodySlots }()
	default:
		o := refusal(name, http.StatusTooManyRequests, resultRateLimited, errOften)
		return nil, &o
	}
	// Some connections do not support deadlines. For those, the server has a deadline of its own.
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(readTimeout))
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBodyBytes))
	if err == nil {
		return body, nil
	}
	o := refusal(name, http.StatusBadRequest, resultMalformed, errBody)
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		o = refusal(name, http.StatusRequestEntityTooLarge, resultTooLarge, errTooBig)
	}
	return nil, &o
}

// believed handles a delivery after its signature was checked.
func (h *Handler) believed(r *http.Request, sender *provider, body []byte) outcome {
	if !h.accepted.AllowN(h.Now(), 1) {
		return refusal(sender.name, http.StatusTooManyRequests, resultRateLimited, errOften)
	}
	pushed, ping := sender.kind(r.Header)
	if ping {
		return outcome{provider: sender.name, status: http.StatusOK, result: resultPing}
	}
	if !pushed {
		return ignored(sender, fmt.Sprintf("the event %q is not a push", excerpt.Bytes(r.Header.Get(sender.event), shownBytes)))
	}
	document, err := sender.document(r.Header, body)
	if err != nil {
		return refusal(sender.name, http.StatusBadRequest, resultMalformed, err)
	}
	p, err := sender.read(document)
	if err != nil {
		return refusal(sender.name, http.StatusBadRequest, resultMalformed, err)
	}
	if p.ignored != "" {
		return ignored(sender, p.ignored)
	}
	branches := []string{""}
	if !p.any {
		branches = h.watched(p)
		if len(branches) == 0 {
			return ignored(sender, "no environment watches "+p.subject())
		}
	}
	return h.store(r, sender, body, branches)
}

func ignored(sender *provider, reason string) outcome {
	return outcome{provider: sender.name, status: http.StatusAccepted, result: resultIgnored, answer: answer{Reason: reason}}
}

// watched returns the pushed branches that environments follow, each once.
func (h *Handler) watched(p push) []string {
	var found []string
	for _, branch := range h.Branches() {
		if p.concerns(branch) && !slices.Contains(found, branch) {
			found = append(found, branch)
		}
	}
	return found
}

// store proposes a poll for every branch. The replicated state remembers
// deliveries, so that a repeated one is recognised on every node, also after a
// restart.
func (h *Handler) store(r *http.Request, sender *provider, body []byte, branches []string) outcome {
	ctx, cancel := context.WithTimeout(r.Context(), storeTimeout)
	defer cancel()
	number := sender.number(r.Header)
	caller := &pb.Caller{Identity: "webhook " + sender.name, Authentication: "webhook", Source: remote.Host(r.RemoteAddr)}
	o := outcome{provider: sender.name, status: http.StatusAccepted, result: resultDuplicate}
	for _, branch := range branches {
		payload := &pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{Branch: branch}}}
		result, err := h.Proposer.Propose(ctx, requestID(sender.name, number, branch, body), h.ClusterTime().UnixMilli(), caller, payload)
		refused := result.Refusal
		switch {
		case err != nil:
			return outcome{
				provider: sender.name, status: http.StatusServiceUnavailable, result: resultUnavailable,
				err: fmt.Errorf("%w: %w", errStore, err), detail: errStore.Error(),
			}
		case refused != nil && refused.Class == fsm.ClassNotFound:
			o.answer.Reason = refused.Message // the settings have changed since
			continue
		case refused != nil:
			return outcome{
				provider: sender.name, status: http.StatusServiceUnavailable, result: resultUnavailable,
				err: fmt.Errorf("%w: %w", errStore, refused), detail: errStore.Error(),
			}
		case !result.Replayed:
			o.result = resultStored
		}
		o.answer.Generation = max(o.answer.Generation, result.Value)
		if branch != "" {
			o.answer.Branches = append(o.answer.Branches, branch)
		}
	}
	if o.answer.Generation == 0 {
		return ignored(sender, o.answer.Reason)
	}
	return o
}

// requestID returns the request id of a delivery, which depends on its number
// and its body. The number alone is not enough, because most hosts do not sign
// it. A delivery without a number gets a new id each time, because two pushes
// can have the same body.
func requestID(sender, number, branch string, body []byte) string {
	if number == "" {
		return "webhook-" + rand.Text()
	}
	id := sha256.New()
	content := sha256.Sum256(body)
	for _, part := range []string{sender, number, branch, string(content[:])} {
		fmt.Fprintf(id, "%d:%s", len(part), part)
	}
	return "webhook-" + hex.EncodeToString(id.Sum(nil))
}
