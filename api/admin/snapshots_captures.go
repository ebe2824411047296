package admin

import (
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// restoredCaptures chooses the captures from which the active versions of a backup are served (I27).
func restoredCaptures(state, saved *fsm.State) (uses []*pb.CaptureUse, err error) {
	for env := range saved.Environments() {
		if len(capture.Published(state, env.Name))+len(capture.Published(saved, env.Name)) == 0 {
			continue
		}
		choice, err := capture.ForRestore(nil, state, saved, env)
		if err != nil {
			return nil, &problem{failure: Precondition, reason: codeBackupUnreadable,
				message: "the captured tables of environment " + env.Name + " cannot be determined: " + err.Error() + "; nothing was changed"}
		}
		uses = append(uses, choice.Uses()...)
	}
	return uses, nil
}

// captureAges says for each captured table of a restored state how old its rows are.
func captureAges(state *fsm.State, now time.Time) (lines []string) {
	for env := range state.Environments() {
		for t := range state.CapturedTables(env.Name) {
			prefix := env.Name + ": table " + t.Name
			c := state.Capture(t.Published())
			switch {
			case c != nil:
				lines = append(lines, prefix+" is served from capture "+c.ID+", which is "+age(now.Sub(time.UnixMilli(c.Taken)))+" old")
			case t.Use != nil:
				lines = append(lines, prefix+" has no capture that serves its layers; they are unavailable until a new one is approved")
			}
		}
	}
	return lines
}
