//go:build unix && oldreleases

package names

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
)

// extendedInSecondRelease are the interfaces of 0.1.0 that gained methods in 0.2.0. Programs written against later
// releases call these methods, so they cannot be removed again.
var extendedInSecondRelease = []string{
	"proto/honua/gitops/v1.ClusterServiceClient: implementations",
	"proto/honua/gitops/v1.DeploymentServiceClient: implementations",
	"proto/honua/gitops/v1.PeerServiceClient: implementations",
	"reconciler/node.Registry: implementations",
}

func TestNamesOfOldReleasesStay(t *testing.T) {
	excused := map[string][]string{released.First: extendedInSecondRelease}
	for _, commit := range released.Old() {
		t.Run(commit[:7], func(t *testing.T) { checkNamesStay(t, commit, excused[commit]...) })
	}
}
