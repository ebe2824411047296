package node

import (
	"context"
	"testing"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
)

// I6: `honua environment drift` verifies the indexes of its environment. The frequent probes leave them to the scrub.
func TestInspectionVerifiesIndexes(t *testing.T) {
	l := newDataLab(t)
	l.alter = func(c *Config) {
		c.Cluster = holder{}
		c.ScrubIndexes = func(_ context.Context, include func(string) bool, _ func(int)) bool {
			if include(versioncodec.Digest([]byte("of another environment"))) {
				t.Error("an index is read that the environment does not serve")
			}
			return include(versioncodec.Digest([]byte("roads")))
		}
	}
	n := l.open()
	defer n.Close()
	l.beginWithFile("roads")
	l.activate()
	l.catchUp(n)
	go func() { (<-n.fileChecks).result <- nil }() // in the place of the writer of state files
	for _, asked := range []bool{false, true} {
		found := n.inspect(t.Context(), n.Serves()[0], asked)
		if reported := len(found.drift) == 1 && found.drift[0].Corrected; reported != asked {
			t.Errorf("asked %t: %+v", asked, found)
		}
	}
}
