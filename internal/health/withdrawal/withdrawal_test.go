package withdrawal

import (
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
)

func TestMissedDeploymentsAreNoWithdrawals(t *testing.T) {
	cluster := admintest.New(t)
	cluster.Deploy("roads")
	cluster.Deploy("rivers")
	epoch := cluster.Environment("development").Active.Epoch
	for name, test := range map[string]struct {
		served Served
		want   bool
	}{
		"a missed deployment":          {Served{Environment: "development", Epoch: epoch, Activation: 1}, false},
		"a missed restore":             {Served{Environment: "development", Epoch: epoch - 1, Activation: 2}, true},
		"a missed restore, withheld":   {Served{Environment: "development", Epoch: epoch - 1, Activation: 2, Withholds: true}, false},
		"ahead of the log it replays":  {Served{Environment: "development", Epoch: epoch + 1, Activation: 3}, false},
		"an environment without state": {Served{Environment: "unknown", Epoch: epoch, Activation: 1}, false},
	} {
		if got := test.served.missesActivation(cluster.Store().State()); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestOnlyAKnownTableHasWithdrawnCaptures(t *testing.T) {
	const table = "db:roads"
	cluster := admintest.New(t)
	cluster.HoldCapture()
	state := cluster.Store().State()
	published := state.Capture(state.CapturedTable("development", table).Published())
	for name, test := range map[string]struct {
		served Capture
		want   bool
	}{
		"the published capture":           {Capture{table, published.ID, published.SHA256}, false},
		"the same, without its file":      {Capture{table, published.ID, "deleted"}, false},
		"another one without its file":    {Capture{table, "earlier", "deleted"}, true},
		"another one without its record":  {Capture{table, "earlier", published.SHA256}, true},
		"no capture, as after a rollback": {Capture{Table: table}, false},
		"a table without state":           {Capture{"db:unknown", "earlier", "deleted"}, false},
	} {
		if got := test.served.isWithdrawn(state, "development"); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
