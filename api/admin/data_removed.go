package admin

import (
	"context"
	"slices"
	"sync"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// versionsWith returns the digests of the versions that have a whole file with a hash. A file in a folder for data is a
// part of the version like any other if no data source of the environment has a path.
func versionsWith(state *fsm.State, hash string) []string {
	var digests []string
	for b := range state.Versions() {
		encoded, err := versioncodec.Decompress(b.Compressed, b.RawSize, b.RawSize)
		if err != nil {
			continue // it cannot be served either
		}
		files, err := versioncodec.Decode(encoded)
		if err == nil && slices.ContainsFunc(files, func(f versioncodec.File) bool { return versioncodec.Digest(f.Content) == hash }) {
			digests = append(digests, b.Digest)
		}
	}
	return digests
}

// notRemovedYet is the location that is reported for a node that has not applied the newest removal.
const notRemovedYet = "its data directory: it has not received the removal yet"

// removedDataLocations queries every member for the locations of removed data files, and returns those that have some
// or do not respond.
func (c *core) removedDataLocations(ctx context.Context, state *fsm.State) []*pb.RemovedDataPlaces {
	removed := state.DataRemovedAt()
	if c.Nodes == nil || removed == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, inspectionTime)
	defer cancel()
	servers := c.Membership.Status().Servers
	responses := make([]*pb.RemovedDataPlaces, len(servers))
	var calls sync.WaitGroup
	for i, server := range servers {
		calls.Go(func() {
			responses[i] = &pb.RemovedDataPlaces{NodeId: server.ID}
			status, err := c.Nodes.NodeStatus(ctx, server.ID)
			switch {
			case err != nil:
				c.Logger.Debug("node does not say whether it has removed data", "node_id", server.ID, "error", err)
				responses[i].Error = "it does not answer"
			case status.GetAppliedIndex() < removed:
				responses[i].Places = []string{notRemovedYet}
			default:
				responses[i].Places = status.GetRemovedData()
			}
		})
	}
	calls.Wait()
	return slices.DeleteFunc(responses, func(a *pb.RemovedDataPlaces) bool { return a.GetError() == "" && len(a.GetPlaces()) == 0 })
}
