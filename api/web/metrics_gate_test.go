package web

import (
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
)

// awaitingTest returns the metrics of a cluster in which a deployment waits for the test smoke.
func awaitingTest(t *testing.T) *prometheus.Registry {
	t.Helper()
	cluster := admintest.New(t)
	cluster.Gate("main", 0, "smoke")
	cluster.Push("roads")
	registry := prometheus.NewPedanticRegistry()
	now := func() time.Time { return admintest.Epoch }
	if err := registry.Register(newDeploymentCollector(&testNode{state: cluster.Store().State(), contact: leading()}, now)); err != nil {
		t.Fatal(err)
	}
	return registry
}

func TestMetricCountsDeploymentsThatWaitForATest(t *testing.T) {
	const want = `
# HELP honua_gitops_gate_test_deployments Deployments at the gate for which a test is waiting, has passed, has failed or is missing; absent if none waits.
# TYPE honua_gitops_gate_test_deployments gauge
honua_gitops_gate_test_deployments{environment="production",state="waiting",test="smoke"} 1
`
	if err := testutil.GatherAndCompare(awaitingTest(t), strings.NewReader(want), "honua_gitops_gate_test_deployments"); err != nil {
		t.Error(err)
	}
}
