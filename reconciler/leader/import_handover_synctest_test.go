package leader

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/gitsync"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// nodeWithDisk has the more room the later its id is in the alphabet.
type nodeWithDisk struct{ node }

func (n nodeWithDisk) Node(id string) (pb.NodeServiceClient, error) {
	return nodeWithDisk{node{n.fakes, id}}, nil
}

func (n nodeWithDisk) GetNodeStatus(ctx context.Context, r *pb.GetNodeStatusRequest, _ ...grpc.CallOption) (*pb.GetNodeStatusResponse, error) {
	status, err := n.node.GetNodeStatus(ctx, r)
	status.FreeBytes = int64(n.id[0])
	return status, err
}

func TestLeaderWithoutRoomHandsOverOnceForEachCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakes{rig: newRigInBubble(t)}
		var asked []string
		l := f.newLeader(t, func(c *Config) {
			c.Nodes = nodeWithDisk{node{fakes: f}}
			c.Yield = func(_ context.Context, _ string, candidates []string) error {
				f.mu.Lock()
				defer f.mu.Unlock()
				asked = append(asked, f.head+">"+candidates[0])
				if len(asked) == 2 {
					return errors.New("another change is under way")
				}
				return nil
			}
		})
		for _, step := range []struct {
			head string
			err  error
		}{{"c1", gitsync.ErrUnavailable}, {"c2", gitsync.ErrStorage}, {"c2", gitsync.ErrStorage}, {"c3", gitsync.ErrStorage}} {
			f.head = step.head
			f.fails = map[string]error{"prod": step.err}
			leadOneTerm(t, l)
		}
		if got := strings.Join(asked, " "); got != "c2>c c3>c c3>c" {
			t.Errorf("transfers: %s", got)
		}
	})
}

func TestSuccessorsHaveMoreRoom(t *testing.T) {
	free := func(bytes, silentMs int64) Peer {
		return Peer{Status: &pb.GetNodeStatusResponse{FreeBytes: bytes}, SilentMs: silentMs}
	}
	for name, c := range map[string]struct {
		peers map[string]Peer
		want  string
	}{
		"most room":     {map[string]Peer{"a": free(1, 0), "b": free(3, 0), "c": free(2, 0), "learner": free(9, 0)}, "b c"},
		"silent":        {map[string]Peer{"a": free(1, 0), "b": free(3, 5000), "c": free(2, 0)}, "c"},
		"all are full":  {map[string]Peer{"a": free(2, 0), "b": free(2, 0), "c": free(1, 0)}, ""},
		"another fault": {map[string]Peer{"a": free(9<<30, 0), "b": free(2<<30, 0)}, "b"},
		"not known yet": {map[string]Peer{"b": free(1, 0)}, ""},
	} {
		if got := strings.Join(successors("a", []string{"a", "b", "c"}, c.peers), " "); got != c.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}
