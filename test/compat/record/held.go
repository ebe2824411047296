//go:build linux

package main

import (
	"fmt"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

const schoolsLayer = `datasources:
  - { id: schools, type: Excel, path: /data/schools.xlsx }
services:
  - id: education
    layers:
      - { id: schools, title: Schools, datasource: schools, table: Data, idColumn: id }
`

// held starts a one-node cluster in the state that data.Held describes.
func held(t testing.TB) *harness.Cluster {
	options := recordingOptions(data.Held)
	options.Policies[qa] = harness.Section{"ApprovalTimeout": late}
	options.Policies[production]["After"] = harness.Section{"Environment": qa, "HealthyFor": "00:00:01"}
	options.Policies[production]["Feeds"] = []string{"buses"}
	c := harness.Start(t, options)
	c.AwaitServed(development, c.Repo.Commits()[0])

	layers := []string{"buses", "parks", "roads", "wells"}
	for _, layer := range layers {
		export(c, layer, "Aosta")
	}
	c.Repo.Write("data/schools.xlsx", string(workbook.Of(
		[]any{"id", "name", "pupils", "lon", "lat"},
		[]any{1, "Mill Lane", 240, 7.3, 45.7},
		[]any{2, "Château", 85, 7.4, 45.8},
	).Bytes()))
	for _, environment := range []string{qa, production} {
		writeLayers(c, environment, csvLayers(layers...))
		c.Repo.Write("environments/"+environment+"/layers/schools.yaml", schoolsLayer)
	}
	publish(t, c, "Publish the town")

	// tried commits the working tree, and returns production's deployment once the commit has passed its trial in qa.
	tried := func(message string) *pb.Deployment {
		changed := propose(t, c, message)
		c.AwaitServed(qa, changed)
		c.AwaitSettled(qa)
		return awaitGate(t, c, changed, "")
	}

	export(c, "parks", "Wrong")
	parks := tried("Export the parks")
	c.CLI("deployment", "reject", parks.GetId(), "--approver", "operator", "--reason", "a wrong name").Expect(t, 0)
	c.Repo.Git("revert", "--no-commit", "HEAD")
	c.AwaitServed(qa, propose(t, c, "Revert the parks"))

	// A trial ends within a year, so only a pause keeps an approved deployment waiting on every later date.
	c.CLI("environment", "pause", production, "--approver", "operator", "--reason", "an election").Expect(t, 0)
	export(c, "wells", "Aoste")
	export(c, "buses", "Line 1")
	wells := tried("Export the wells and the buses")
	c.CLI("deployment", "approve", wells.GetId(), "--approver", "grace", "--async").Expect(t, 0)
	export(c, "buses", "Line 2")
	tried("Export the buses")

	export(c, "roads", "Wrong")
	roads := tried("Export the roads")
	rollBack(t, c, qa)
	awaitGate(t, c, roads.GetCommit(), "gate_closed")
	return c
}

// awaitGate waits until the gate of a commit's deployment to production has a waiting code. That of an open gate is "".
func awaitGate(t testing.TB, c *harness.Cluster, commit, code string) (d *pb.Deployment) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		d = awaiting(t, c, commit)
		if gate := d.GetGate(); gate == nil || gate.GetWaitingCode() != code {
			return fmt.Errorf("the gate of %s is %v, want the code %q", d.GetId(), gate, code)
		}
		return nil
	})
	return d
}
