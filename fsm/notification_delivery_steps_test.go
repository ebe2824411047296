package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newChatLab(t *testing.T) *lab {
	t.Helper()
	l := newMessageLab(t, []*pb.NotificationValue{{Name: "chat", Type: fsm.NotificationTeams, Url: "${HOOK}"}})
	l.pauses(2)
	return l
}

// A claim says that a message may have arrived. After any known outcome it must go, or the next leader would skip the
// message as one whose fate is unknown.
func TestEveryOutcomeEndsTheClaim(t *testing.T) {
	for step, stays := range map[pb.DeliveryStep]bool{
		delivered: false, refused: false, pb.DeliveryStep_DELIVERY_STEP_SKIPPED: false, pb.DeliveryStep_DELIVERY_STEP_WAITING: true,
	} {
		l := newChatLab(t)
		l.ok(l.deliver("chat", pb.DeliveryStep_DELIVERY_STEP_CLAIMED))
		l.ok(l.deliver("chat", step))
		if claim := l.state.Delivery("chat").Claim; (claim != nil) != stays {
			t.Errorf("after %s the claim is %+v", step, claim)
		}
	}
}

// Three refusals set a message aside only if they are all about that message.
func TestRefusalsAreCountedForEachMessage(t *testing.T) {
	for _, outcome := range []pb.DeliveryStep{delivered, refused, pb.DeliveryStep_DELIVERY_STEP_SKIPPED} {
		l := newChatLab(t)
		for _, step := range []pb.DeliveryStep{refused, refused, outcome, refused, refused} {
			l.ok(l.deliver("chat", step))
		}
		l.waits("chat", "resumed staging", "paused staging", "resumed staging")
		l.ok(l.deliver("chat", refused))
		l.waits("chat", "paused staging", "resumed staging")
	}
}
