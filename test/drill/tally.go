//go:build unix

package main

import (
	"fmt"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/node"
)

// evidence is what the team did, and what the cluster has recorded.
type evidence struct {
	commits []string
	// acknowledged has the request ids of the approvals that the cluster has acknowledged.
	acknowledged []string

	deployments []*pb.Deployment
	audit       []*pb.AuditRecord
	journals    map[string][]node.Entry // by node
}

// tally is the result of comparing the two.
type tally struct {
	// approvals and activations count records of the audit log.
	approvals, activations int
	// journaled counts the activations in each node's journal.
	journaled map[string]int
	// lost and double describe each approval or activation that is missing, or that happened more than once.
	lost, double []string
}

func count(e evidence) tally {
	t := tally{journaled: map[string]int{}}
	t.countAudit(e)
	for id, journal := range e.journals {
		t.countJournal(id, journal)
	}
	return t
}

// countAudit expects one record for each acknowledged approval (I3), and one activation for each commit (I12).
func (t *tally) countAudit(e evidence) {
	commitOf := map[string]string{}
	for _, d := range e.deployments {
		commitOf[d.GetId()] = d.GetCommit()
	}
	approvals := map[string]int{}   // by request id
	activations := map[string]int{} // by commit
	for _, record := range e.audit {
		switch record.GetAction() {
		case "deployment.approve":
			t.approvals++
			approvals[record.GetRequestId()]++
		case "environment.activate":
			t.activations++
			activations[commitOf[record.GetObject()]]++
		}
	}
	for _, id := range e.acknowledged {
		t.expectOnce(approvals[id], "the approval with request id "+id)
	}
	for _, commit := range e.commits {
		t.expectOnce(activations[commit], fmt.Sprintf("the activation of commit %.8s", commit))
	}
}

// countJournal expects each commit at most once (I2). A node skips the commits that were replaced while it was down.
func (t *tally) countJournal(id string, journal []node.Entry) {
	activations := map[string]int{} // by commit
	for _, entry := range journal {
		if entry.Phase == node.Active {
			t.journaled[id]++
			activations[entry.Commit]++
		}
	}
	for commit, times := range activations {
		t.expectOnce(times, fmt.Sprintf("the activation of commit %.8s on %s", commit, id))
	}
}

func (t *tally) expectOnce(times int, subject string) {
	switch {
	case times == 0:
		t.lost = append(t.lost, subject)
	case times > 1:
		t.double = append(t.double, subject)
	}
}
