package view

import (
	"slices"
	"strings"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// ClusterStatus is the answer of `cluster status`.
type ClusterStatus struct {
	LeaderID       string `json:"leaderId"`
	Term           uint64 `json:"term"`
	Quorum         uint32 `json:"quorum"`
	HasQuorum      bool   `json:"hasQuorum"`
	ClusterID      string `json:"clusterId"`
	Epoch          uint64 `json:"epoch"`
	AppliedIndex   uint64 `json:"appliedIndex"`
	NodeID         string `json:"nodeId"`
	SettingsDigest string `json:"settingsDigest"`
	// Format is the format in force.
	Format uint32 `json:"format"`
	// WaitsFor says why the node that answered does not take part in the cluster, and what to do. It is empty if the
	// node takes part.
	WaitsFor string   `json:"waitsFor"`
	Servers  []Server `json:"servers"`
}

// Founded reports whether the node that answered belongs to a cluster, that is, whether it knows any voters.
func (s ClusterStatus) Founded() bool { return len(s.Servers) > 0 }

// Starting reports whether the node that answered has the data directory of a cluster, and does not know its voters yet.
func (s ClusterStatus) Starting() bool { return !s.Founded() && s.ClusterID != "" && s.WaitsFor == "" }

// Led reports whether there is a leader with a majority. Without one, nothing can be changed.
func (s ClusterStatus) Led() bool { return s.LeaderID != "" && s.HasQuorum }

// Server is one node in raft's configuration.
type Server struct {
	ID            string `json:"id"`
	RaftAddress   string `json:"raftAddress"`
	GRPCAddress   string `json:"grpcAddress"`
	HTTPAddress   string `json:"httpAddress"`
	GossipAddress string `json:"gossipAddress"`
	Voter         bool   `json:"voter"`
	Leader        bool   `json:"leader"`
	Healthy       bool   `json:"healthy"`
	AppliedIndex  uint64 `json:"appliedIndex"`
	Version       string `json:"version"`
	// Format is the newest format that the node's build supports, or 0 if the node has not reported it yet.
	Format      uint32   `json:"format"`
	Incarnation string   `json:"incarnation"`
	StateHash   string   `json:"stateHash"`
	Notices     []string `json:"notices"`
	Serves      []Served `json:"serves"`
	// Backup is nil without Backup.Directory, and if the node does not answer. BackupUpload is the same for Backup.S3.
	Backup       *Backup `json:"backup"`
	BackupUpload *Backup `json:"backupUpload,omitempty"`
	// Started is the time at which the node's process began, or nil if the node does not answer.
	Started *Time `json:"started"`
	// OverruledKeys are the keys in the node's settings file that `settings apply` has overruled.
	OverruledKeys []string `json:"overruledKeys"`
	// Warnings are problems that do not affect what the node serves.
	Warnings []string `json:"warnings"`
	// Condition is current, catching_up, short_of_disk, short_of_memory, cut_off or removed.
	Condition string `json:"condition,omitempty"`
}

// Backup is the state of a node's scheduled backups.
type Backup struct {
	Directory       string  `json:"directory"`
	IntervalSeconds float64 `json:"intervalSeconds"`
	// LastSuccess is the time of the newest backup, or nil if there is none.
	LastSuccess *Time  `json:"lastSuccess"`
	Error       string `json:"error"`
	// Kept is the number of backups in the directory, and Keep the configured one.
	Kept uint32 `json:"kept"`
	Keep uint32 `json:"keep"`
	// LimitedByDisk means that there are fewer than Keep, because the disk has no room for more.
	LimitedByDisk bool `json:"limitedByDisk"`
}

// Member is a node as gossip sees it.
type Member struct {
	ID          string `json:"id"`
	Address     string `json:"address"`
	Status      string `json:"status"`
	RaftAddress string `json:"raftAddress"`
	GRPCAddress string `json:"grpcAddress"`
	HTTPAddress string `json:"httpAddress"`
	Voter       bool   `json:"voter"`
	Version     string `json:"version"`
}

// MemberList is the answer of `cluster members`.
type MemberList struct {
	Members []Member `json:"members"`
}

// NewClusterStatus converts a status. It sorts the servers by id.
func NewClusterStatus(s *pb.GetStatusResponse) ClusterStatus {
	status := ClusterStatus{
		LeaderID: s.GetLeaderId(), Term: s.GetTerm(), Quorum: s.GetQuorum(), HasQuorum: s.GetHasQuorum(),
		ClusterID: s.GetClusterId(), Epoch: s.GetEpoch(), AppliedIndex: s.GetAppliedIndex(), NodeID: s.GetNodeId(),
		SettingsDigest: s.GetSettingsDigest(), Format: s.GetFormat(), WaitsFor: s.GetWaitsFor(), Servers: each(s.GetServers(), newServer),
	}
	slices.SortStableFunc(status.Servers, func(a, b Server) int { return strings.Compare(a.ID, b.ID) })
	return status
}

// NewMemberList converts a list.
func NewMemberList(list []*pb.Member) MemberList {
	return MemberList{Members: each(list, func(m *pb.Member) Member {
		return Member{
			ID: m.GetId(), Address: m.GetAddress(), Status: m.GetStatus(), RaftAddress: m.GetRaftAddress(),
			GRPCAddress: m.GetGrpcAddress(), HTTPAddress: m.GetHttpAddress(), Voter: m.GetVoter(), Version: m.GetVersion(),
		}
	})}
}

func newServer(s *pb.Server) Server {
	return Server{
		ID: s.GetId(), RaftAddress: s.GetRaftAddress(), GRPCAddress: s.GetGrpcAddress(), HTTPAddress: s.GetHttpAddress(),
		GossipAddress: s.GetGossipAddress(), Voter: s.GetVoter(), Leader: s.GetLeader(), Healthy: s.GetHealthy(),
		AppliedIndex: s.GetAppliedIndex(), Version: s.GetVersion(), Format: s.GetFormat(), Incarnation: s.GetIncarnation(),
		StateHash: s.GetStateHash(), Notices: texts(s.GetNotices()), Serves: each(s.GetServes(), newServed),
		Backup: newBackup(s.GetBackup()), BackupUpload: newBackup(s.GetBackupUpload()), Started: millisecond(s.GetStartedMs()),
		OverruledKeys: texts(s.GetOverruledKeys()), Warnings: texts(s.GetWarnings()), Condition: s.GetCondition(),
	}
}

func newBackup(b *pb.BackupStatus) *Backup {
	if b == nil {
		return nil
	}
	return &Backup{
		Directory: b.GetDirectory(), IntervalSeconds: float64(b.GetIntervalMs()) / 1000,
		LastSuccess: millisecond(b.GetLastSuccessMs()), Error: b.GetError(),
		Kept: b.GetKept(), Keep: b.GetKeep(), LimitedByDisk: b.GetLimitedByDisk(),
	}
}

// millisecond converts a time in Unix milliseconds. It returns nil for 0.
func millisecond(ms int64) *Time {
	if ms == 0 {
		return nil
	}
	return &Time{time.UnixMilli(ms).UTC()}
}
