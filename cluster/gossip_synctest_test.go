package cluster

import (
	"errors"
	"testing"
	"time"
)

func TestInviteWaitsUntilTheNodeIsAdmitted(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		l.machine("d", joiner, func(c *Config) { c.Join = []string{"10.0.0.9:7702"} }).start()
		time.Sleep(time.Second)
		id, index, err := ms[0].node.Invite(l.t.Context(), "10.0.0.4:7702")
		if state := ms[0].node.Store().State(); err != nil || id != "d" || index == 0 || state.Node("d") == nil {
			l.t.Errorf("%q at index %d: %v", id, index, err)
		}
		if _, _, err := ms[0].node.Invite(l.t.Context(), "10.0.0.8:7702"); !errors.Is(err, ErrUnreachable) {
			l.t.Errorf("where nobody is: %v", err)
		}
	})
}
