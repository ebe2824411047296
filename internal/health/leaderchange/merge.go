package leaderchange

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Messages converts changes for the API.
func Messages(changes []Change) (messages []*pb.LeaderChange) {
	for _, change := range changes {
		m := &pb.LeaderChange{
			Time: timestamppb.New(change.Time), Term: change.Term, OldLeaderId: change.OldLeader, NewLeaderId: change.NewLeader,
			Cause: string(change.Cause), Description: change.Cause.Description(),
		}
		if change.Leaderless > 0 {
			m.Leaderless = durationpb.New(change.Leaderless)
		}
		messages = append(messages, m)
	}
	return messages
}

// Merge combines the histories of several nodes, because a restarted node has forgotten its own. It returns the recent
// changes, the newest first. Each has the winner's record, or else the earliest one, with the best known cause.
func Merge(histories ...[]*pb.LeaderChange) (merged []*pb.LeaderChange) {
	records := slices.Concat(histories...)
	slices.SortStableFunc(records, func(a, b *pb.LeaderChange) int {
		return cmp.Or(
			cmp.Compare(b.GetTerm(), a.GetTerm()),
			cmp.Compare(b.GetLeaderless().AsDuration(), a.GetLeaderless().AsDuration()), // only the winner has one
			a.GetTime().AsTime().Compare(b.GetTime().AsTime()),
		)
	})
	var best *pb.LeaderChange
	for _, record := range records {
		if best == nil || record.GetTerm() != best.GetTerm() {
			best = proto.CloneOf(record)
			merged = append(merged, best)
		}
		// A node that missed a term names an earlier leader, and the cause for which that one's term ended.
		sameChange := record.GetOldLeaderId() == best.GetOldLeaderId()
		if sameChange && causes[Cause(record.GetCause())].evidence > causes[Cause(best.GetCause())].evidence {
			best.Cause = record.GetCause()
			best.Description = record.GetDescription()
		}
	}
	return merged[:min(len(merged), retained)]
}
