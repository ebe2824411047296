package cluster

import (
	"testing"
)

func TestHistoriesThatDiffer(t *testing.T) {
	own := selfID{Cluster: "c", RecoveryID: "r1", StartID: "s1"}
	for name, test := range map[string]struct {
		peer selfID
		want bool
	}{
		"the same":         {selfID{Cluster: "c", RecoveryID: "r1", StartID: "s2"}, false},
		"another recovery": {selfID{Cluster: "c", RecoveryID: "r2", StartID: "s2"}, true},
		"another cluster":  {selfID{Cluster: "d", RecoveryID: "r2", StartID: "s2"}, false},
		"an old build":     {selfID{Cluster: "c"}, false},
	} {
		if test.peer.diverges(own) != test.want {
			t.Errorf("%s: %t", name, !test.want)
		}
	}
}
