package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// logEnd says how far the Raft log of a node has come.
type logEnd struct {
	node string
	// timeline is the number of recoveries before the log's last entry, and term and index are those of that entry.
	timeline, term, index uint64
	// ephemeral means that no cluster can be recovered on the node.
	ephemeral bool
}

func logEndOf(state *pb.GetPeerStateResponse) logEnd {
	return logEnd{
		node: state.GetNodeId(), timeline: timelineOf(state).OfEntry(state.GetLastLogTerm()),
		term: state.GetLastLogTerm(), index: state.GetLastLogIndex(), ephemeral: state.GetEphemeral(),
	}
}

// compareLogs is the one rule for choosing the node of a recovery. It returns a positive number if a is newer than b. The
// term counts before the index, as in an election: a deposed leader's log can be the longest, and lack committed entries.
func compareLogs(a, b logEnd) int {
	return cmp.Or(cmp.Compare(a.timeline, b.timeline), cmp.Compare(a.term, b.term), cmp.Compare(a.index, b.index))
}

func (e logEnd) String() string {
	if e.timeline == 0 {
		return fmt.Sprintf("%s at term %d and index %d", e.node, e.term, e.index)
	}
	return fmt.Sprintf("%s at timeline %d, term %d and index %d", e.node, e.timeline, e.term, e.index)
}

// logRanking has the logs of some nodes, the newest first.
type logRanking []logEnd

// rankLogs ranks the logs of a cluster's nodes, read replicas included. It omits nodes that report no log.
func rankLogs(clusterID string, states ...*pb.GetPeerStateResponse) (ranking logRanking) {
	for _, state := range states {
		if state.GetLastLogIndex() > 0 && state.GetClusterId() == clusterID {
			ranking = append(ranking, logEndOf(state))
		}
	}
	slices.SortFunc(ranking, func(a, b logEnd) int { return cmp.Or(compareLogs(b, a), cmp.Compare(a.node, b.node)) })
	return ranking
}

// best returns the newest log on which a cluster can be recovered.
func (r logRanking) best() (logEnd, bool) {
	i := slices.IndexFunc(r, func(e logEnd) bool { return !e.ephemeral })
	if i < 0 {
		return logEnd{}, false
	}
	return r[i], true
}

// newerThan returns the logs that have more than another one.
func (r logRanking) newerThan(other logEnd) logRanking {
	return slices.DeleteFunc(slices.Clone(r), func(e logEnd) bool { return compareLogs(e, other) <= 0 })
}

func (r logRanking) nodes() (ids []string) {
	for _, e := range r {
		ids = append(ids, e.node)
	}
	slices.Sort(ids)
	return ids
}

func (r logRanking) String() string {
	var ends []string
	for _, e := range r {
		ends = append(ends, e.String())
	}
	return strings.Join(ends, ", ")
}
