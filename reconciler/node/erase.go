package node

import (
	"errors"
	"fmt"

	"github.com/honua-io/honua-gitops/fsm"
)

var errBehind = errors.New("this node has not caught up with the leader")

// Erase deletes what this node has of removed data files and erased captures: the files, unfinished downloads and indexes.
func (n *Node) Erase() error {
	return errors.Join(n.eraseCaptures(), n.data.Blobs().Erase(), n.Prune())
}

// eraseCaptures deletes every capture that the state does not retain, because reads that never became one have the rows too.
func (n *Node) eraseCaptures() error {
	var erased []string
	for e := range n.config.Store.State().Erasures() {
		erased = append(erased, e.Files...)
	}
	if len(erased) == 0 {
		return nil
	}
	if !n.config.CaughtUp() {
		return errBehind
	}
	if err := n.data.PruneNow(); err != nil {
		return err
	}
	blobs := n.data.Blobs()
	state := n.config.Store.State()
	n.config.Registry.EvictCaptures(func(hash string) bool { return blobs.Has(hash) || isRetained(state, hash) })
	for _, hash := range erased {
		if blobs.Has(hash) && !isRetained(state, hash) {
			return fmt.Errorf("the capture %.7s is still in use", hash)
		}
	}
	return nil
}

func isRetained(state *fsm.State, hash string) bool {
	f := state.DataFile(hash)
	return f != nil && f.RemovedAtMs == 0
}
