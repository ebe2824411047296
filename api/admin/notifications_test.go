package admin

import (
	"context"
	"errors"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/filled"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

// tester is a Notifier that records the requested tests.
type tester struct {
	requested []string
	err       error
}

func (n *tester) Test(_ context.Context, target, actor string) error {
	n.requested = append(n.requested, target+" by "+actor)
	return n.err
}

func TestNotifications(t *testing.T) {
	sender := &tester{}
	a := serve(t, func(c *Config) { c.Notifier = sender })
	client := pb.NewNotificationServiceClient(a.conn)
	a.node.Notify(&pb.NotificationValue{Name: "chat", Type: "teams", Url: "${HOOK}", Events: []string{"paused"}})
	a.node.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "r"}}})
	list, err := client.ListNotifications(t.Context(), &pb.ListNotificationsRequest{})
	if err != nil || len(list.GetNotifications()) != 1 || list.GetNotifications()[0].GetWaiting() != 1 || list.GetNotifications()[0].GetWaitingSince() == nil {
		t.Fatalf("%v, %v", list, err)
	}
	if _, err := client.TestNotification(t.Context(), &pb.TestNotificationRequest{Name: "chat"}); err != nil || len(sender.requested) != 1 {
		t.Errorf("%v, %q", err, sender.requested)
	}
	sender.err = errors.New("it refuses connections")
	_, err = client.TestNotification(t.Context(), &pb.TestNotificationRequest{Name: "chat"})
	if got := wantCode(t, err, codes.FailedPrecondition, "NOT_DELIVERED"); !strings.HasSuffix(got.message, "it refuses connections") {
		t.Errorf("a test that fails: %s", got.message)
	}
	_, err = client.RetryNotification(t.Context(), &pb.RetryNotificationRequest{Name: "chta"})
	if got := wantCode(t, err, codes.NotFound, "UNKNOWN_NOTIFICATION"); !strings.Contains(got.message, "chat") {
		t.Errorf("another name: %s", got.message)
	}
	if retried, err := client.RetryNotification(t.Context(), &pb.RetryNotificationRequest{Name: "chat"}); err != nil || retried.GetEvents() != 1 {
		t.Errorf("%v, %v", retried, err)
	}
	if skipped, err := client.SkipNotification(t.Context(), &pb.SkipNotificationRequest{Name: "chat"}); err != nil || skipped.GetEvents() != 1 {
		t.Errorf("%v, %v", skipped, err)
	}
	for range a.node.Store().State().Undelivered("chat") {
		t.Error("what was given up still waits")
	}
}

// Settings keep every field of a target, and a plain secret never gets into the log.
func TestNotificationSettings(t *testing.T) {
	a := serve(t)
	client := pb.NewSettingsServiceClient(a.conn)
	wanted := someSettings()
	wanted.Notifications = []*pb.NotificationSettings{{Name: "chat", Type: "slack", Url: "https://hooks.example.org/secret"}}
	_, err := client.ApplySettings(t.Context(), &pb.ApplySettingsRequest{Settings: wanted})
	if got := wantCode(t, err, codes.InvalidArgument, "INVALID_REQUEST"); strings.Contains(got.message, "hooks.example.org") {
		t.Errorf("the refusal repeats the secret: %s", got.message)
	}
	wanted.Notifications[0].Url = "${HOOK}"
	if _, err := client.ApplySettings(t.Context(), &pb.ApplySettingsRequest{Settings: wanted}); err != nil {
		t.Fatal(err)
	}
	target := &fsm.Notification{}
	filled.Record(target)
	shown := settingsMessage(&fsm.Settings{Notifications: []fsm.Notification{*target}}).GetNotifications()[0]
	for _, difference := range filled.Differences(shown, target, nil) {
		t.Error(difference)
	}
	var c check
	for _, difference := range filled.Differences(c.notification("n", shown), target, nil) {
		t.Error(difference)
	}
}

// silent is a Notifier that knows no target.
type silent struct{ t *testing.T }

func (s silent) Test(_ context.Context, target, _ string) error {
	s.t.Errorf("a message was sent to %s", target)
	return nil
}

func TestNotificationsOfUnknownTargets(t *testing.T) {
	a := serve(t, func(c *Config) { c.Notifier = silent{t} })
	test := func() error {
		_, err := pb.NewNotificationServiceClient(a.conn).TestNotification(t.Context(), &pb.TestNotificationRequest{Name: "chat"})
		return err
	}
	a.node.Notify(&pb.NotificationValue{Name: "mail", Type: "webhook"})
	wantCode(t, test(), codes.NotFound, "UNKNOWN_NOTIFICATION")
}

func TestNotificationShowsItsDelivery(t *testing.T) {
	a := serve(t)
	a.node.Notify(&pb.NotificationValue{Name: "chat", Type: "webhook", Environments: []string{"production"}, Events: []string{"failed"}})
	prototest.Equal(t, notificationMessage(a.state(), &fsm.Delivery{
		Target: "chat", LastDelivered: 1000, Problem: "503", ProblemSince: 2000, Delivered: 3, Refused: 4, Skipped: 5, Dropped: 6,
		SetAside: []fsm.SetAside{{Problem: "400", Event: fsm.Event{ID: "e1", Kind: fsm.EventFailed, Environment: "production", DeploymentID: "d1", At: 7000}}},
	}), `name: "chat" type: "webhook" environments: "production" events: "failed" last_delivered_at { seconds: 1 } problem: "503" problem_since { seconds: 2 }
		delivered: 3 refused: 4 skipped: 5 dropped: 6
		set_aside { id: "e1" event: "failed" environment: "production" deployment_id: "d1" at { seconds: 7 } problem: "400" }`)
}
