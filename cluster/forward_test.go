package cluster

import (
	"errors"
	"strings"
	"testing"
)

func TestWhatGossipSaysAboutAMissingLeader(t *testing.T) {
	bubble(t, func(l *lab) {
		n := l.three()[0].node
		if err := n.noLeader(ErrNotLeader); !strings.Contains(err.Error(), "although gossip sees all voters") {
			l.t.Error(err)
		}
		n.unreached.Store(2)
		if n.cutOff() {
			l.t.Error("a node that knows its leader is cut off")
		}
		if err := n.noLeader(ErrStopping); !errors.Is(err, ErrNoLeader) {
			l.t.Errorf("another node stops, not this one: %v", err)
		}
	})
}
