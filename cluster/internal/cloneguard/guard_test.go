package cloneguard

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

type peerStates = map[string]*pb.GetPeerStateResponse

// secondStart returns the Guard of a node that was restarted once, and has not started Raft yet.
func secondStart(t *testing.T) *Guard {
	t.Helper()
	stored, err := identity.Open(t.TempDir(), false)
	if err != nil {
		t.Fatal(err)
	}
	return New(Config{
		Identity: stored, Group: raftgroup.New(raftgroup.Config{Self: "a"}), SetWaitReason: t.Logf,
		Self: func() peerconn.Identity {
			return peerconn.Identity{Node: "a", Incarnation: "1", Start: 2, StartID: "m"}
		},
	})
}

// Of two processes on copies of one data directory, one ends.
func TestLaterOfTwoDuplicateProcessesExits(t *testing.T) {
	vouches := &pb.GetPeerStateResponse{Identity: &pb.PeerIdentity{StartId: "1"}}
	unsettled := &pb.GetPeerStateResponse{Unsettled: true}
	duplicate := func(start uint64, id string) *pb.GetPeerStateResponse {
		return &pb.GetPeerStateResponse{Rival: &pb.PeerIdentity{Start: start, StartId: id}}
	}
	for name, test := range map[string]struct {
		replies peerStates
		ends    bool
		in      string
		other   string // the incarnation of the duplicate, if it is another one
	}{
		"no other":                     {peerStates{"b": vouches, "c": vouches}, false, "b c", ""},
		"one does not know":            {peerStates{"b": vouches, "c": unsettled}, false, "b", ""},
		"an earlier one":               {peerStates{"b": vouches, "c": duplicate(1, "z")}, true, "", ""},
		"one that began with it":       {peerStates{"b": vouches, "c": duplicate(2, "a")}, true, "", ""},
		"a later one":                  {peerStates{"b": vouches, "c": duplicate(3, "a")}, false, "", ""},
		"a later one, and nobody else": {peerStates{"c": duplicate(3, "a")}, true, "", ""},
		"a later and an earlier one":   {peerStates{"b": vouches, "c": duplicate(3, "a"), "d": duplicate(1, "a"), "e": duplicate(4, "a")}, true, "", ""},
		"an earlier one, or nobody":    {peerStates{"b": unsettled, "c": duplicate(1, "z")}, false, "", ""},
		"another node of that name":    {peerStates{"b": vouches, "c": duplicate(1, "z")}, false, "b", "2"},
	} {
		t.Run(name, func(t *testing.T) {
			g := secondStart(t)
			for _, reply := range test.replies {
				if reply.GetRival() != nil {
					reply.Rival.Incarnation = g.cfg.Self().Incarnation + test.other
				}
			}
			accepting, err := g.CheckSelf(test.replies)
			if errors.Is(err, failure.ErrCopy) != test.ends || strings.Join(slices.Sorted(maps.Keys(accepting)), " ") != test.in {
				t.Errorf("%q count, %v", slices.Sorted(maps.Keys(accepting)), err)
			}
			if marked := g.cfg.Identity.Lineage().CopyOf != ""; marked != test.ends {
				t.Errorf("its directory is marked as a copy: %t", marked)
			}
		})
	}
	g := secondStart(t)
	later := duplicate(3, "a")
	later.Rival.Incarnation = g.cfg.Self().Incarnation
	g.contested.Store(time.Now().Add(-2 * contestTimeout).UnixNano())
	if _, err := g.CheckSelf(peerStates{"b": vouches, "c": later}); !errors.Is(err, failure.ErrCopy) {
		t.Errorf("the other process does not end, so this one is the copy: %v", err)
	}
}
