package cluster

import (
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/node"
)

func TestNodeServesItsLayersOnlyIfAProbeSaysSo(t *testing.T) {
	source := func(corrected bool) []*pb.DriftFinding {
		return []*pb.DriftFinding{{Kind: node.DriftSource, Object: "roads", Message: "no password", Corrected: corrected}}
	}
	for want, probe := range map[string]*pb.NodeDrift{
		"":                   {Digest: "d", Findings: source(true)},
		"cannot serve roads": {Digest: "d", Findings: source(false)},
		"serves nothing":     {},
		"not checked":        {Error: "timeout"},
	} {
		got := strings.Join(unservedLayers("production", probe), "; ")
		if !strings.Contains(got, want) || (want == "") != (got == "") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
