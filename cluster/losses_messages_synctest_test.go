package cluster

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/notify"
)

var messageLosses = flag.Int("message-losses", 12, "how many leaders TestMessagesOutliveLeaders kills between a message and its record")

// inbox receives messages. It never responds to the first copy of a webhook; instead, the test kills its sender.
type inbox struct {
	mu    sync.Mutex
	ids   map[string]int
	chats map[string]int
	kill  chan *machine
}

// deliveryWorker sends notifications while its machine is the leader.
type deliveryWorker struct {
	*machine
	inbox *inbox
}

// Lead implements LeaderTask.
func (c *deliveryWorker) Lead(ctx context.Context, term Term) error {
	n, err := notify.New(notify.Config{
		Store: c.node.Store(), Proposer: c, Transport: c, Now: time.Now, Random: func() float64 { return 0 }, Logger: slog.New(slog.DiscardHandler),
		Expand: func(reference string) (string, error) { return "http://" + strings.Trim(reference, "${}"), nil },
	})
	if err != nil {
		return err
	}
	n.Lead(ctx, term.Number)
	return ctx.Err()
}

// Propose implements notify.Proposer.
func (c *deliveryWorker) Propose(ctx context.Context, term uint64, payload *pb.Payload) (fsm.Result, error) {
	return c.node.Propose(ctx, Command{Term: term, Payload: payload})
}

// RoundTrip implements http.RoundTripper.
func (c *deliveryWorker) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	id := r.Header.Get("webhook-id")
	c.inbox.mu.Lock()
	if id == "" {
		c.inbox.chats[string(body)]++
	} else {
		c.inbox.ids[id]++
	}
	first := c.inbox.ids[id] == 1
	c.inbox.mu.Unlock()
	if first {
		c.inbox.kill <- c.machine
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(""))}, nil
}

// Leaders are killed after a message has arrived but before that is recorded. No event is missing, each copy has the id of
// the first message, and chats do not get a message twice.
func TestMessagesOutliveLeaders(t *testing.T) {
	bubble(t, func(l *lab) {
		box := &inbox{ids: map[string]int{}, chats: map[string]int{}, kill: make(chan *machine, 1)}
		var all []*machine
		for _, id := range []string{"a", "b", "c"} {
			m := l.machine(id)
			m.cfg.LeaderTask = &deliveryWorker{m, box}
			all = append(all, m.start())
		}
		l.settle(all...)
		settings, _ := clustertest.Settings()
		settings.Notifications = []*pb.NotificationValue{
			{Name: "chat", Type: fsm.NotificationTeams, Url: "${chat}", OnUnknown: fsm.OnUnknownSkip},
			{Name: "hook", Type: fsm.NotificationWebhook, Url: "${hook}"},
		}
		l.insist("settings", &pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: settings}}})
		for i := range *messageLosses {
			payload := &pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{Environment: "development", Reason: fmt.Sprint("pause ", i)}}}
			if i%2 == 1 {
				payload = &pb.Payload{Command: &pb.Payload_Resume{Resume: &pb.ResumeCommand{Environment: "development", Reason: fmt.Sprint("resume ", i)}}}
			}
			l.insist(fmt.Sprint("event-", i), payload)
			dead := <-box.kill
			dead.kill()
			l.awaitLeader()
			dead.start()
			l.settle(all...)
		}
		l.eventually(time.Minute, "all messages are on record", func() bool {
			leader := l.leader()
			if leader == nil {
				return false
			}
			for range leader.node.Store().State().Undelivered("hook") {
				return false
			}
			return true
		})
		state := all[0].node.Store().State()
		happened := 0
		for r := range state.Audit(0) {
			if r.Action != "environment.pause" && r.Action != "environment.resume" {
				continue
			}
			happened++
			if id := fmt.Sprintf("%s-0-%d-%d", state.Meta().ClusterID, state.Meta().Epoch, r.Sequence); box.ids[id] != 2 {
				t.Errorf("event %s arrived %d times: the first leader died of it, the second had to repeat it", id, box.ids[id])
			}
		}
		if happened != *messageLosses || len(box.ids) != happened {
			t.Errorf("%d events happened, %d arrived", happened, len(box.ids))
		}
		for body, copies := range box.chats {
			if copies > 1 {
				t.Errorf("a chat was told %d times: %s", copies, body)
			}
		}
		t.Logf("%d leaders were killed between a message and its record", happened)
	})
}

// insist proposes a command at any node, and repeats it until it is certainly executed.
func (l *lab) insist(id string, payload *pb.Payload) {
	l.t.Helper()
	command := Command{RequestID: id, IssuedAt: time.Now().UnixMilli(), Caller: &pb.Caller{Identity: "ann", Authentication: "none"}, Payload: payload}
	l.eventually(time.Minute, id+" is executed", func() bool {
		leader := l.leader()
		if leader == nil {
			return false
		}
		_, err := leader.propose(5*time.Second, command)
		return err == nil
	})
}
