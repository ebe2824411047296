package cluster

import (
	"errors"
	"fmt"
	"testing"
)

// Only a node that stands aside says why. The same words in another error are somebody's text.
func TestWhyANodeStandsAside(t *testing.T) {
	for err, want := range map[error]string{
		(&Node{cfg: Config{Aside: "no space"}}).Aside(): "no space", errors.New(asideText + "no space"): "", fmt.Errorf("%w: none", ErrNoLeader): "",
	} {
		if got := AsideReason(err); got != want {
			t.Errorf("%v: %q", err, got)
		}
	}
}

// A node outlives only a disk that takes no writes. Anything else that is wrong with it ends the process.
func TestWhatANodeOutlives(t *testing.T) {
	for err, outlived := range map[error]bool{fmt.Errorf("%w: raft.db", ErrDiskFailed): true, ErrDamagedSnapshot: false} {
		ended, failed := false, make(chan error, 1)
		(&Config{Outlives: true, Exit: func(error) { ended = true }}).diskEnds(failed)(err)
		if ended == outlived || len(failed) == 1 != outlived {
			t.Errorf("%v: ended %t, outlived %d", err, ended, len(failed))
		}
	}
}
