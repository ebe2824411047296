package withdrawal

import (
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// withRollback returns a state in which the third of four activations of development is a rollback.
func withRollback(t *testing.T) *fsm.State {
	t.Helper()
	cluster := admintest.New(t)
	cluster.Deploy("roads")
	cluster.Deploy("rivers")
	rollback := &pb.RollbackCommand{Environment: "development", Reason: "wrong"}
	cluster.Call(&pb.Payload{Command: &pb.Payload_Rollback{Rollback: rollback}})
	cluster.Stage("development", "")
	cluster.Finish("development")
	cluster.Deploy("rails")
	return cluster.Store().State()
}

// I23
func TestResumedRankAdvancesOnlyWithWhatTheNodeServes(t *testing.T) {
	state := withRollback(t)
	rollback := state.Meta().LastWithdrawal
	for name, test := range map[string]struct {
		resumed    Rank
		activation uint64
		want       Rank
	}{
		"before the rollback":         {Rank{Withdrawal: 1}, 2, Rank{Withdrawal: 1}},
		"long before it":              {Rank{Withdrawal: 1}, 1, Rank{Withdrawal: 1}},
		"at the rollback":             {Rank{Withdrawal: 1}, 3, Rank{Withdrawal: rollback}},
		"after it":                    {Rank{}, 4, Rank{Withdrawal: rollback}},
		"ahead of the log it replays": {Rank{rollback + 1, 7}, 5, Rank{rollback + 1, 7}},
	} {
		tracker := &Tracker{Served: func(*fsm.State) []Served {
			return []Served{
				{Environment: "production"},
				{Environment: "development", Epoch: state.Meta().Epoch, Activation: test.activation},
			}
		}}
		tracker.Resume(test.resumed)
		if got := tracker.Rank(state); got != test.want {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}

// I3, I23
func TestLimitForgetsOnlyARankBeyondTheCurrentState(t *testing.T) {
	state := withRollback(t)
	rollback := state.Meta().LastWithdrawal
	for resumed, kept := range map[Rank]bool{
		{Withdrawal: rollback - 1}:         true,
		{Withdrawal: rollback}:             true,
		{Withdrawal: rollback + 1}:         false,
		{Withdrawal: rollback, Erasure: 1}: false,
	} {
		tracker := &Tracker{}
		tracker.Resume(resumed)
		tracker.Limit(state)
		want := Rank{}
		if kept {
			want = resumed
		}
		if got := tracker.Rank(fsm.New()); got != want {
			t.Errorf("%+v: got %+v, want %+v", resumed, got, want)
		}
	}
}
