package identity

import (
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
)

const (
	startsFile = "starts.json"
	// maxReplaced is the number of earlier incarnations that are remembered for a node.
	maxReplaced = 16
)

// Start identifies the process that this node has accepted for a peer.
type Start struct {
	Incarnation string `json:"incarnation"`
	Start       uint64 `json:"start"`
	StartID     string `json:"startId"`
	// GRPC is where it listens. Whether it still does decides about the next one.
	GRPC string `json:"grpcAddress,omitempty"`
}

// Starts stores the accepted process of each peer, durably, before this node responds to it. Otherwise a machine and its
// clone could both vote as one node.
type Starts struct{ *file[startsContent] }

type startsContent struct {
	// Incarnation is this node's own. For any other the file is void.
	Incarnation string           `json:"incarnation"`
	Nodes       map[string]Start `json:"nodes"`
	// Replaced are, by node, the last incarnations in whose place another one was admitted.
	Replaced map[string][]string `json:"replaced,omitempty"`
	Checksum string              `json:"checksum"`
}

func (c startsContent) sealed() startsContent {
	c.Checksum = ""
	c.Checksum = checksumOf(c)
	return c
}

func (c startsContent) complete() bool { return c.Nodes != nil }
func (startsContent) unsealed() bool   { return false }

// OpenStarts reads the file. It ignores a damaged one, because the running processes identify themselves again.
func OpenStarts(directory, incarnation string, log *slog.Logger) (*Starts, error) {
	path := filepath.Join(directory, startsFile)
	c, found, intact, err := read[startsContent](path)
	if err != nil {
		return nil, err
	}
	if found && !intact {
		log.Warn("the file with the peers' processes is corrupt; resetting it", "file", path)
	}
	if !intact || c.Incarnation != incarnation {
		c = startsContent{Incarnation: incarnation, Nodes: map[string]Start{}}
	}
	return &Starts{newFile(path, c)}, nil
}

// Of returns the accepted process of a node, or the zero value.
func (s *Starts) Of(node string) Start { return s.get().Nodes[node] }

// Addresses returns the gRPC address from which each peer called last, by node id.
func (s *Starts) Addresses() map[string]string {
	addresses := map[string]string{}
	for node, start := range s.get().Nodes {
		addresses[node] = start.GRPC
	}
	return addresses
}

// Replace accepts another process for a node, as a compare-and-swap: it does nothing if the accepted process has changed
// meanwhile.
func (s *Starts) Replace(node string, before, next Start) (done bool, err error) {
	err = s.update(func(c *startsContent) bool {
		done = c.Nodes[node] == before
		if !done || next == before {
			return false
		}
		c.Nodes = maps.Clone(c.Nodes)
		c.Nodes[node] = next
		return true
	})
	return done, err
}

// Admitted remembers that the cluster has admitted an incarnation of a node in the place of another one.
func (s *Starts) Admitted(node, before, now string) error {
	return s.update(func(c *startsContent) bool {
		c.Replaced = maps.Clone(c.Replaced)
		if c.Replaced == nil {
			c.Replaced = map[string][]string{}
		}
		list := slices.DeleteFunc(slices.Clone(c.Replaced[node]), func(i string) bool { return i == now || i == before })
		list = append(list, before)
		c.Replaced[node] = list[max(0, len(list)-maxReplaced):]
		return true
	})
}

// Replaced reports whether another incarnation was admitted in the place of one.
func (s *Starts) Replaced(node, incarnation string) bool {
	return slices.Contains(s.get().Replaced[node], incarnation)
}

// Forget drops what is known about a node.
func (s *Starts) Forget(node string) error {
	return s.update(func(c *startsContent) bool {
		if _, known := c.Nodes[node]; !known && c.Replaced[node] == nil {
			return false
		}
		c.Nodes = maps.Clone(c.Nodes)
		c.Replaced = maps.Clone(c.Replaced)
		delete(c.Nodes, node)
		delete(c.Replaced, node)
		return true
	})
}
