package notify

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// receiver takes the place of the network, and keeps the messages that are sent.
type receiver struct {
	mu sync.Mutex
	// ids are the ids of webhooks in the order in which they arrived. bodies are the messages to chats, which have no ids.
	ids, bodies []string
	// answer returns the answer to a request; nil means status 200.
	answer func(*http.Request) (*http.Response, error)
}

func (r *receiver) RoundTrip(request *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if id := request.Header.Get("webhook-id"); id != "" {
		r.ids = append(r.ids, id)
	} else {
		r.bodies = append(r.bodies, string(body))
	}
	if r.answer != nil {
		return r.answer(request)
	}
	return status(http.StatusOK), nil
}

func status(code int) *http.Response {
	return &http.Response{StatusCode: code, Header: http.Header{}, Body: io.NopCloser(strings.NewReader("ok"))}
}

func (r *receiver) got() (ids, bodies []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.ids), slices.Clone(r.bodies)
}

// lead runs a Notifier until the returned function is called.
func (r *rig) lead(transport http.RoundTripper, proposer Proposer) (stop func()) {
	r.t.Helper()
	config := r.config
	config.Transport = transport
	config.Proposer = proposer
	n, err := New(config)
	if err != nil {
		r.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() { n.Lead(ctx, 1) })
	return func() {
		cancel()
		wait.Done(r.t, done.Wait)
	}
}

// A target that is down delays no other target, and gets all its messages in order when it is back.
func TestATargetThatIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, &pb.NotificationValue{Name: "down", Type: "webhook", Url: "${DOWN}"}, &pb.NotificationValue{Name: "up", Type: "webhook", Url: "${UP}"})
		down := &receiver{}
		up := &receiver{}
		away := true
		down.answer = func(*http.Request) (*http.Response, error) {
			if away {
				return nil, errors.New("dial tcp 192.0.2.7:443: connection refused")
			}
			return status(http.StatusOK), nil
		}
		defer r.lead(transport(func(q *http.Request) (*http.Response, error) {
			if strings.HasPrefix(q.URL.Host, "DOWN") {
				return down.RoundTrip(q)
			}
			return up.RoundTrip(q)
		}), r)()
		r.pauses(3)
		time.Sleep(time.Second)
		all, _ := up.got()
		if len(all) != 6 {
			t.Fatalf("the other target got %d messages", len(all))
		}
		time.Sleep(time.Hour)
		d := r.Store().State().Delivery("down")
		if tries, _ := down.got(); d.Problem != "the connection failed" || len(tries) < 12 || len(tries) > 40 || len(slices.Compact(tries)) != 1 {
			t.Errorf("%d tries in an hour, problem %q", len(tries), d.Problem)
		}
		down.mu.Lock()
		away = false
		down.ids = nil
		down.mu.Unlock()
		r.Call(&pb.Payload{Command: &pb.Payload_ChangeDelivery{ChangeDelivery: &pb.ChangeDelivery{Target: "down"}}})
		time.Sleep(time.Second)
		if late, _ := down.got(); !slices.Equal(late, all) {
			t.Errorf("it got\n%q, want\n%q", late, all)
		}
	})
}

// A message that a target refuses for good is tried three times, and then the next one is sent. Retry-After is
// respected.
func TestRefusalsAndPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, &pb.NotificationValue{Name: "hook", Type: "webhook", Url: "${HOOK}"})
		got := &receiver{}
		first := ""
		busy := false
		got.answer = func(q *http.Request) (*http.Response, error) {
			id := q.Header.Get("webhook-id")
			switch {
			case first == "" || id == first:
				first = id
				return status(http.StatusBadRequest), nil
			case !busy:
				busy = true
				answer := status(http.StatusTooManyRequests)
				answer.Header.Set("Retry-After", "600")
				return answer, nil
			default:
				return status(http.StatusNoContent), nil
			}
		}
		defer r.lead(got, r)()
		r.pauses(1)
		time.Sleep(5 * time.Minute)
		if ids, _ := got.got(); len(ids) != 4 {
			t.Errorf("tried %q", ids)
		}
		time.Sleep(6 * time.Minute)
		ids, _ := got.got()
		d := r.Store().State().Delivery("hook")
		if len(ids) != 5 || ids[2] != first || ids[3] != ids[4] || len(d.SetAside) != 1 || d.Delivered != 1 || d.Problem != "" {
			t.Errorf("tried %q, %+v", ids, d)
		}
	})
}

// dying is a Proposer that sometimes ends the leader just before a delivery is recorded.
type dying struct {
	*rig
	random *rand.Rand
	end    func()
	mu     sync.Mutex
	deaths int
}

func (d *dying) Propose(ctx context.Context, term uint64, payload *pb.Payload) (fsm.Result, error) {
	d.mu.Lock()
	dies := payload.GetRecordDelivery().GetStep() == delivered && d.random.IntN(2) == 0
	if dies {
		d.deaths++
		d.end()
	}
	d.mu.Unlock()
	return d.rig.Propose(ctx, term, payload)
}

// hub is a Git host that keeps the statuses of commits, the newest last.
type hub struct {
	mu       sync.Mutex
	statuses map[string][]string
	repeated int
}

func (h *hub) RoundTrip(q *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(q.Body)
	if err != nil {
		return nil, err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	answer := status(http.StatusOK)
	parts := strings.Split(q.URL.Path, "/")
	if q.Method == http.MethodGet {
		newest := ""
		if all := h.statuses[parts[len(parts)-2]]; len(all) > 0 {
			newest = all[len(all)-1]
		}
		answer.Body = io.NopCloser(strings.NewReader(`{"statuses":[` + newest + `]}`))
		return answer, nil
	}
	commit := parts[len(parts)-1]
	if slices.Contains(h.statuses[commit], string(body)) {
		h.repeated++
	}
	h.statuses[commit] = append(h.statuses[commit], string(body))
	return answer, nil
}

// Between two messages to Slack, and between two statuses of commits, there is at least a second.
func TestMessagesKeepADistance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, &pb.NotificationValue{Name: "status", Type: "commit-status", Provider: "github", Token: "${TOKEN}"},
			&pb.NotificationValue{Name: "slack", Type: "slack", Url: "${HOOK}"})
		var mu sync.Mutex
		newest := map[string]time.Time{}
		git := &hub{statuses: map[string][]string{}}
		defer r.lead(transport(func(q *http.Request) (*http.Response, error) {
			if q.Method == http.MethodPost {
				mu.Lock()
				if apart := time.Since(newest[q.URL.Host]); apart < time.Second {
					t.Errorf("%s got two messages within %s", q.URL.Host, apart)
				}
				newest[q.URL.Host] = time.Now()
				mu.Unlock()
			}
			return git.RoundTrip(q)
		}), r)()
		for i := range 20 {
			r.Create("production", fmt.Sprint("c", i))
		}
		time.Sleep(3 * time.Minute)
		git.mu.Lock()
		defer git.mu.Unlock()
		if len(git.statuses) != 21 || len(r.undelivered("status"))+len(r.undelivered("slack")) > 0 { // hub also counts the messages to Slack, as one commit
			t.Errorf("%d commits have a status", len(git.statuses))
		}
	})
}

// Leaders die between sending a message and recording it. Even so, the webhook gets every event in order, repetitions
// have the same id, a chat whose settings forbid repetitions gets none, and no commit gets the same status twice.
func TestLeadersDieBetweenMessageAndRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t,
			&pb.NotificationValue{Name: "hook", Type: "webhook", Url: "${HOOK}"},
			&pb.NotificationValue{Name: "once", Type: "teams", Url: "${ONCE}", OnUnknown: "skip"},
			&pb.NotificationValue{Name: "status", Type: "commit-status", Provider: "github", Url: "${STATUS}", Token: "${TOKEN}"})
		hook := &receiver{}
		once := &receiver{}
		git := &hub{statuses: map[string][]string{}}
		route := transport(func(q *http.Request) (*http.Response, error) {
			if strings.HasPrefix(q.URL.Host, "HOOK") {
				return hook.RoundTrip(q)
			}
			if strings.HasPrefix(q.URL.Host, "STATUS") {
				return git.RoundTrip(q)
			}
			return once.RoundTrip(q)
		})
		r.pauses(50)
		const commits = 20
		for i := range commits {
			r.Create("production", fmt.Sprint("c", i)) // supersedes the one before
		}
		var want []string
		for _, e := range r.undelivered("hook") {
			want = append(want, e.ID)
		}
		d := &dying{rig: r, random: rand.New(rand.NewPCG(1, 2))}
		for len(r.undelivered("hook"))+len(r.undelivered("status")) > 0 {
			ctx, cancel := context.WithCancel(t.Context())
			d.end = cancel
			config := r.config
			config.Transport = route
			config.Proposer = d
			n, err := New(config)
			if err != nil {
				t.Fatal(err)
			}
			var leader sync.WaitGroup
			leader.Go(func() { n.Lead(ctx, 1) })
			select {
			case <-ctx.Done():
			case <-time.After(time.Minute):
			}
			cancel()
			wait.Done(t, leader.Wait)
		}
		ids, _ := hook.got()
		if got := slices.Compact(slices.Clone(ids)); !slices.Equal(got, want) {
			t.Errorf("%d events arrived, %d happened: each has to arrive in order", len(got), len(want))
		}
		written := 0
		for _, statuses := range git.statuses {
			written += len(statuses)
		}
		if git.repeated > 0 || written != 2*commits-1 {
			t.Errorf("%d commits have %d statuses, %d of them twice", len(git.statuses), written, git.repeated)
		}
		if _, chats := once.got(); len(slices.Compact(slices.Sorted(slices.Values(chats)))) != len(chats) {
			t.Error("a chat was told twice")
		}
		t.Logf("%d leaders died, %d of %d webhooks were repetitions", d.deaths, len(ids)-len(want), len(ids))
	})
}
