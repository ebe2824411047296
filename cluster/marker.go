package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/gossip"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// bootstrapMarker is an empty file that allows one bootstrap, whatever BootstrapExpect says. It is in the data
// directory, so that it does not outlive a wiped disk.
const bootstrapMarker = "new-cluster"

// markerDelay is how long a node listens before it uses the marker. An existing cluster contacts its missing members
// within this time, also those whose Join list does not name it.
const markerDelay = gossip.RejoinInterval + 2*time.Second

// AllowBootstrap lets the node of a data directory create a new cluster once, unless it finds an existing one. The node
// may be running. AllowBootstrap does nothing if the directory already belongs to a cluster.
func AllowBootstrap(dataDirectory string) error {
	_, noLog := os.Stat(filepath.Join(dataDirectory, storage.LogFile))
	if who, err := identity.Read(dataDirectory); err == nil && who.Directory().Started && !errors.Is(noLog, fs.ErrNotExist) {
		return nil
	}
	return durable.WriteFile(filepath.Join(dataDirectory, bootstrapMarker), nil)
}

func hasBootstrapMarker(directory string) bool {
	_, err := os.Stat(filepath.Join(directory, bootstrapMarker))
	return err == nil
}

func removeBootstrapMarker(directory string) error {
	err := os.Remove(filepath.Join(directory, bootstrapMarker))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return durable.SyncDirectory(directory)
}

// markerObstacle says why a node with the marker may not found a cluster with the empty voters ids, or returns "".
//
// They must be a majority of the Join list, so that an unreachable cluster of the same nodes has no quorum. As in
// mayFound, they must all see each other, and only the first may act, because several nodes can have a marker.
func (n *Node) markerObstacle(ids []string, replies map[string]*pb.GetPeerStateResponse, waited time.Duration) string {
	if majority := len(n.cfg.Join)/2 + 1; len(ids) < majority {
		return fmt.Sprintf("a new cluster needs %d of the %d nodes in Cluster.Join, and only found %s: install the others",
			majority, len(n.cfg.Join), strings.Join(ids, ", "))
	}
	if ids[0] != n.cfg.NodeID {
		return "only the first node by name creates a new cluster: run honua node install --new-cluster on " + ids[0]
	}
	for _, id := range ids[1:] {
		if !slices.Equal(replies[id].GetBootstrapIds(), ids) {
			return id + " does not answer, or sees other nodes: check its certificate, and its gRPC and gossip ports"
		}
	}
	if waited < markerDelay {
		return "looking for an existing cluster before creating a new one"
	}
	return ""
}
