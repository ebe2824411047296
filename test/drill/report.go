//go:build unix

package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/node"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// report checks the cluster's records once the load has stopped, and prints the counts.
func (d *drill) report(ctx context.Context) {
	if !d.t.Failed() { // otherwise a node may be down, or a commit stuck
		if err := harness.Protect(d.checkInvariants); err != nil {
			d.t.Error(err)
		}
	}
	e, err := d.collect(ctx)
	if err != nil {
		d.t.Fatal(err)
	}
	t := count(e)
	for _, subject := range t.lost {
		d.t.Errorf("lost: %s", subject)
	}
	for _, subject := range t.double {
		d.t.Errorf("double: %s", subject)
	}
	failures := d.readers.failures
	if len(failures) > 0 {
		d.t.Errorf("%d reads failed; the first: %v", len(failures), failures[0])
	}

	var journals []string
	for _, n := range d.cluster.Nodes {
		journals = append(journals, fmt.Sprintf("%d on %s", t.journaled[n.ID], n.ID))
	}
	fmt.Fprintf(d.out, "\nclients:    %d commits, %d acknowledged approvals, %d reads from running nodes\n",
		len(e.commits), len(e.acknowledged), d.readers.requests)
	fmt.Fprintf(d.out, "audit log:  %d activations, %d approvals\n", t.activations, t.approvals)
	fmt.Fprintf(d.out, "journals:   %s (a node that was down skips to the newest commit)\n", strings.Join(journals, ", "))
	fmt.Fprintf(d.out, "lost=%d double=%d failed_reads=%d\n", len(t.lost), len(t.double), len(failures))
}

// checkInvariants makes the harness's checks of I1, I2, I4, I6, I11 and I12, and verifies the audit chain (I16).
func (d *drill) checkInvariants() {
	c := d.cluster
	commits := c.Repo.Commits()
	c.AwaitServed(environment, commits[len(commits)-1])
	c.AwaitHealthy()
	c.AwaitEqualStates()
	c.CheckDeployments(environment)
	c.CheckJournals(environment)
	c.CheckServed(environment, slices.Collect(maps.Keys(d.readers.digests)))
	c.CLI("audit", "verify").Expect(d.t, 0)
}

func (d *drill) collect(ctx context.Context) (evidence, error) {
	deployments, err := d.cluster.Deployments(environment)
	if err != nil {
		return evidence{}, err
	}
	audit, err := d.auditLog(ctx)
	if err != nil {
		return evidence{}, err
	}
	journals := map[string][]node.Entry{}
	for _, n := range d.cluster.Nodes {
		journals[n.ID], err = n.Journal()
		if err != nil {
			return evidence{}, err
		}
	}
	return evidence{
		commits: d.cluster.Repo.Commits(), acknowledged: d.team.acknowledged,
		deployments: deployments, audit: audit, journals: journals,
	}, nil
}

func (d *drill) auditLog(ctx context.Context) ([]*pb.AuditRecord, error) {
	var records []*pb.AuditRecord
	request := &pb.ListAuditRecordsRequest{Ascending: true}
	for {
		page, err := d.cluster.Client().Audit().ListAuditRecords(ctx, request)
		if err != nil {
			return nil, err
		}
		records = append(records, page.GetRecords()...)
		request.PageToken = page.GetNextPageToken()
		if request.PageToken == "" {
			return records, nil
		}
	}
}
