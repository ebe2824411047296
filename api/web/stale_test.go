package web

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
)

func TestStaleIsCachedForAMomentUnlessTheClockGoesBack(t *testing.T) {
	for elapsed, want := range map[time.Duration]string{0: "", staleFor: "", staleFor + 1: "no-leader", -1: "no-leader"} {
		node, _ := serving(t)
		now := admintest.Epoch.Add(time.Second)
		health := NewHealth(node, func() time.Time { return now })
		health.Stale("development")
		node.contact.LeaderID = ""
		now = now.Add(elapsed)
		if got := health.Stale("development"); got != want {
			t.Errorf("after %v: %q, want %q", elapsed, got, want)
		}
	}
}
