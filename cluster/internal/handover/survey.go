package handover

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/transport"
	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Survey is what the other voters told their leader about their disks. They measure on request, because raft sends
// them nothing more while the leader's own write is unfinished, and all nodes may be on the same storage.
type Survey struct {
	// voters is the number of voters, with the leader.
	voters int
	// leaderWrite is the leader's sustainedWrite at the end of the survey, because its disk may recover meanwhile.
	leaderWrite time.Duration
	// responses has the other voters that are reachable and whose disks work.
	responses []voterReport
}

// voterReport is one voter's response to a survey.
type voterReport struct {
	server raft.Server
	// write is how long a write to its log takes. It is unknown unless measured is set.
	write    time.Duration
	measured bool
	// upToDate means that it has every entry that was committed when the survey began.
	upToDate bool
	// heldDown means that the voter recently yielded the leadership; see HoldDown.
	heldDown bool
	// impaired means that the voter would be unable to deploy if it led, for example because it cannot read the repository.
	impaired bool
}

func (s Survey) isQuorum(voters int) bool { return voters > s.voters/2 }

// quorumWrite returns the slowest write of the fastest quorum, which may include the leader, whose writes take own.
func (s Survey) quorumWrite(own time.Duration) (write time.Duration, found bool) {
	writes := []time.Duration{own}
	for _, v := range s.responses {
		writes = append(writes, v.write)
	}
	if !s.isQuorum(len(writes)) {
		return 0, false
	}
	slices.Sort(writes)
	return writes[s.voters/2], true
}

// Survey has all other voters measure their disks.
func (m *Manager) Survey(ctx context.Context) Survey { return m.surveyUntil(ctx, nil) }

// surveyUntil is like Survey, but returns at the first response for which sufficient is true. sufficient may be nil.
// Voters whose disks hang are omitted.
func (m *Manager) surveyUntil(ctx context.Context, sufficient func(voterReport) bool) Survey {
	ctx, cancel := context.WithTimeout(ctx, health.HungWrite)
	defer cancel()
	committed := m.cfg.Group.Raft().CommitIndex()
	var (
		survey Survey
		mu     sync.Mutex
		calls  sync.WaitGroup
	)
	for _, server := range m.cfg.Group.Servers() {
		if server.Suffrage != raft.Voter {
			continue
		}
		survey.voters++
		if string(server.ID) == m.cfg.Group.Self() {
			continue
		}
		calls.Go(func() {
			response, ok := m.surveyVoter(ctx, server, &pb.DiskSurvey{})
			if !ok {
				return
			}
			response.upToDate = m.cfg.Group.HasEntry(server.ID, committed)
			mu.Lock()
			defer mu.Unlock()
			survey.responses = append(survey.responses, response)
			if sufficient != nil && sufficient(response) {
				cancel()
			}
		})
	}
	calls.Wait()
	survey.leaderWrite = m.sustainedWrite()
	return survey
}

// surveyVoter returns false if the voter is unreachable, or could not vote.
func (m *Manager) surveyVoter(ctx context.Context, server raft.Server, survey *pb.DiskSurvey) (voterReport, bool) {
	id := string(server.ID)
	reply, err := m.cfg.SurveyPeer(ctx, id, survey)
	if err != nil || reply.GetNodeId() != id || !reply.GetHasState() {
		return voterReport{}, false
	}
	disk := reply.GetDisk()
	return voterReport{
		server: server, write: time.Duration(disk.GetWriteUs()) * time.Microsecond, measured: disk != nil,
		heldDown: disk.GetRecentlyYielded(), impaired: disk.GetImpaired(),
	}, true
}

// Report measures this node's disk for a leader's survey, and says whether this node could take over.
func (m *Manager) Report(ctx context.Context, survey *pb.DiskSurvey) (*pb.DiskReport, error) {
	if !m.cfg.Group.Enabled() {
		return nil, transport.ErrDisabled
	}
	if write := time.Duration(survey.GetVoterWriteUs()) * time.Microsecond; write > 0 {
		m.cfg.Group.VoteGranted(raftgroup.WritesPerVote * write) // this node's own disk is no sign of how long its election takes
	}
	write, err := m.cfg.DiskMonitor.Measure(ctx)
	if err != nil {
		return nil, err
	}
	heldDown := m.cfg.HoldDown.Active(time.Now()) || m.taskStuck.Load() // a node whose task is stuck cannot begin a term
	return &pb.DiskReport{WriteUs: write.Microseconds(), RecentlyYielded: heldDown, Impaired: m.impaired()}, nil
}

// ReplacementHelps reports whether a stalled leader gains anything by giving up, which may take its layers offline (I14).
// If it is writing, the others have to elect a leader without its disk. If its disk is idle, raft itself is stuck, as in
// an interrupted transfer, and a restart ends that. A single voter has no transfers.
func ReplacementHelps(survey Survey, writing bool) bool {
	if writing {
		return survey.isQuorum(len(survey.responses))
	}
	return survey.voters > 1
}
