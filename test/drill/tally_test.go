//go:build unix

package main

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/node"
)

func TestCountFindsLostAndDoubleRecords(t *testing.T) {
	type audit = []*pb.AuditRecord
	approval := &pb.AuditRecord{Action: "deployment.approve", RequestId: "r1"}
	otherApproval := &pb.AuditRecord{Action: "deployment.approve", RequestId: "r2"}
	activation := &pb.AuditRecord{Action: "environment.activate", Object: "d1"}
	redeployment := &pb.AuditRecord{Action: "environment.activate", Object: "d2"}
	intent := node.Entry{Commit: "c1", Phase: node.Intent}
	active := node.Entry{Commit: "c1", Phase: node.Active}
	resumed := node.Entry{Commit: "c1", Phase: node.Resumed}

	for name, tc := range map[string]struct {
		audit        audit
		journal      []node.Entry
		lost, double int
	}{
		"restarted node":        {audit: audit{approval, activation}, journal: []node.Entry{intent, active, resumed}},
		"node that was down":    {audit: audit{approval, activation}},
		"lost approval":         {audit: audit{otherApproval, activation}, lost: 1},
		"lost commit":           {audit: audit{approval}, lost: 1},
		"double approval":       {audit: audit{approval, approval, activation}, double: 1},
		"commit deployed twice": {audit: audit{approval, activation, redeployment}, double: 1},
		"node activates twice":  {audit: audit{approval, activation}, journal: []node.Entry{active, active}, double: 1},
	} {
		t.Run(name, func(t *testing.T) {
			got := count(evidence{
				commits: []string{"c1"}, acknowledged: []string{"r1"},
				deployments: []*pb.Deployment{{Id: "d1", Commit: "c1"}, {Id: "d2", Commit: "c1"}},
				audit:       tc.audit,
				journals:    map[string][]node.Entry{"node1": tc.journal, "node2": {intent, active}},
			})
			if len(got.lost) != tc.lost || len(got.double) != tc.double {
				t.Errorf("lost %q and double %q, want %d and %d", got.lost, got.double, tc.lost, tc.double)
			}
		})
	}
}
