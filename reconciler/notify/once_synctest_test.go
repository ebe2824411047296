package notify

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// cut answers a request by closing the connection after the last byte of it.
func cut(q *http.Request) (*http.Response, error) {
	trace := httptrace.ContextClientTrace(q.Context())
	trace.WroteHeaders()
	trace.WroteRequest(httptrace.WroteRequestInfo{})
	return nil, io.EOF
}

// unbegun answers a request by refusing the connection.
func unbegun(*http.Request) (*http.Response, error) { return nil, errors.New("connection refused") }

// Where a repetition is not wanted, a message that may have arrived is sent once, whatever the answer was. A message that
// certainly did not arrive is sent again.
func TestWhatMayHaveArrivedIsNotRepeated(t *testing.T) {
	answered := func(code int) func(*http.Request) (*http.Response, error) {
		return func(*http.Request) (*http.Response, error) { return status(code), nil }
	}
	slackError := func(name string) func(*http.Request) (*http.Response, error) {
		return func(*http.Request) (*http.Response, error) {
			answer := status(http.StatusOK)
			answer.Body = io.NopCloser(strings.NewReader(`{"ok":false,"error":"` + name + `"}`))
			return answer, nil
		}
	}
	type wrong struct {
		answer func(*http.Request) (*http.Response, error)
		again  bool
	}
	common := map[string]wrong{"a cut connection": {answer: cut}, "no connection": {answer: unbegun, again: true}, "429": {answered(429), true}}
	for _, code := range []int{302, 303, 408, 500, 502, 503, 504, 524} {
		common[fmt.Sprint(code)] = wrong{answer: answered(code)}
	}
	for name, target := range map[string]struct {
		*pb.NotificationValue
		more map[string]wrong
	}{
		"webhook":       {NotificationValue: &pb.NotificationValue{Type: "webhook", Url: "${HOOK}"}},
		"Slack's hook":  {NotificationValue: &pb.NotificationValue{Type: "slack", Url: "${HOOK}"}},
		"Teams":         {NotificationValue: &pb.NotificationValue{Type: "teams", Url: "${HOOK}"}},
		"a bot's Slack": {&pb.NotificationValue{Type: "slack", Token: "${TOKEN}", Channel: "C1"}, map[string]wrong{"fatal_error": {answer: slackError("fatal_error")}, "ratelimited": {slackError("ratelimited"), true}}},
	} {
		for _, all := range []map[string]wrong{common, target.more} {
			for problem, wrong := range all {
				for _, onUnknown := range []string{"skip", "resend"} {
					t.Run(name+"/"+problem+"/"+onUnknown, func(t *testing.T) {
						synctest.Test(t, func(t *testing.T) {
							to := &pb.NotificationValue{Name: "to", Type: target.GetType(), Url: target.GetUrl(), Token: target.GetToken(), Channel: target.GetChannel(), OnUnknown: onUnknown}
							r := newRig(t, to)
							got := &receiver{answer: wrong.answer}
							defer r.lead(got, r)()
							r.approval()
							time.Sleep(20 * time.Minute)
							ids, bodies := got.got()
							if again := len(ids)+len(bodies) > 1; again != (wrong.again || onUnknown == "resend") {
								t.Errorf("it got the message %d times", len(ids)+len(bodies))
							}
							if d := r.Store().State().Delivery("to"); d.Problem == "" {
								t.Error("nobody can see that there is a problem")
							}
						})
					})
				}
			}
		}
	}
}

// If the message that Slack should edit is gone, the new message in its place is as careful as any other.
func TestANewMessageForALostOneIsNotRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, &pb.NotificationValue{Name: "slack", Type: "slack", Token: "${TOKEN}", Channel: "C1", OnUnknown: "skip"})
		var posted atomic.Int64
		var archived atomic.Bool
		defer r.lead(transport(func(q *http.Request) (*http.Response, error) {
			answer := status(http.StatusOK)
			text := `{"ok":true,"channel":"C1","ts":"17.5"}`
			edit := strings.HasSuffix(q.URL.Path, "chat.update")
			switch {
			case archived.Load() && edit:
				text = `{"ok":false,"error":"is_inactive"}`
			case archived.Load():
				posted.Add(1)
				return status(http.StatusGatewayTimeout), nil
			}
			answer.Body = io.NopCloser(strings.NewReader(text))
			return answer, nil
		}), r)()
		id := r.approval()
		time.Sleep(time.Minute)
		archived.Store(true)
		r.Call(&pb.Payload{Command: &pb.Payload_Reject{Reject: &pb.RejectCommand{DeploymentId: id, Reason: "no"}}})
		time.Sleep(20 * time.Minute)
		if d := r.Store().State().Delivery("slack"); posted.Load() != 1 || d.Skipped != 1 || len(r.undelivered("slack")) != 0 {
			t.Errorf("it was posted %d times: %+v", posted.Load(), d)
		}
	})
}
