// Package peerreport holds what a node knows about its peers apart from Raft: which version each serves, and which links
// fail. The cluster's link monitor fills the table. Readiness and status read it, also while Raft does not reach the node.
package peerreport

import (
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Expiry is how long a report counts. It bounds how long a node stays unready because of peers that have died.
const Expiry = 5 * time.Second

// Local describes the node that owns a table.
type Local interface {
	// Serving returns the node's default environment, the activation that it serves there, and whether it is ready.
	Serving() *pb.PeerReport
	// Behind reports whether the node serves outdated data: erased rows, or an old version of its default environment.
	Behind() bool
}

// Table has the newest report of each node, including the local one. It is safe for concurrent use.
type Table struct {
	// Local is nil for a node that serves nothing.
	Local Local
	// Replication requests the leader's report on the members. The cluster sets it when it opens; until then it is nil.
	Replication stopcheck.Source

	mu      sync.Mutex
	reports map[string]entry
	contact Contact
	voters  VoterList
}

type entry struct {
	*pb.PeerReport
	// at is when the report was created, by this node's clock.
	at time.Time
}

// Contact is the local node's contact with its cluster.
type Contact struct {
	Voters []string
	// Probed means that the node has probed each voter once since it started.
	Probed bool
	// LastLeader is when the node last had a leader, or the zero time.
	LastLeader time.Time
	// CutOff means that a call which needs the leader would probably hang on this node.
	CutOff bool
}

// SetContact replaces the local node's contact.
func (t *Table) SetContact(contact Contact) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.contact = contact
}

// Contact returns the value of the last SetContact.
func (t *Table) Contact() Contact {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.contact
}

// Add stores those of a sender's reports that are new. The caller must not change them afterwards.
func (t *Table) Add(sender string, reports ...*pb.PeerReport) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.reports == nil {
		t.reports = map[string]entry{}
	}
	// An expired report stays for a while, so that a delayed copy is not taken for a new one.
	maps.DeleteFunc(t.reports, func(_ string, e entry) bool { return time.Since(e.at) > 2*Expiry })
	for _, r := range reports {
		firstHand := r.GetNodeId() == sender // counts even if the sender's clock was set back
		if firstHand || r.GetCreatedNs() > t.reports[r.GetNodeId()].GetCreatedNs() {
			t.reports[r.GetNodeId()] = entry{r, time.Now().Add(-milliseconds(r.GetAgeMs()))}
		}
	}
}

// Fresh returns copies of the reports that have not expired, with their current ages, sorted by node.
func (t *Table) Fresh() (reports Reports) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(t.reports)) {
		if age := time.Since(t.reports[id].at); age < Expiry {
			report := proto.CloneOf(t.reports[id].PeerReport)
			report.AgeMs = age.Milliseconds()
			reports = append(reports, report)
		}
	}
	return reports
}

func milliseconds(count int64) time.Duration { return time.Duration(count) * time.Millisecond }
