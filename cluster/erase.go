package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// eraseDelay is the pause between a removal and the shortening of the log. In this time the other nodes receive the
	// removal as an entry, so that they need no snapshot, and the last part of the file arrives if it was being sent.
	eraseDelay = time.Second
	// eraseRetry is the pause after an attempt that failed.
	eraseRetry = 10 * time.Second
)

// dataLocation is where a node may have data files that an operator removed.
type dataLocation struct {
	name  string
	clean func(ctx context.Context, state *fsm.State) error
}

// dataLocations returns all of them. What people and layers can read goes first.
func (n *Node) dataLocations() []dataLocation {
	return []dataLocation{
		{"files for layers, or clones of the repository", n.eraseCopies},
		{"the log and the snapshots", n.eraseLog},
		{"logs that were set aside", n.eraseAside},
	}
}

// erasing says how far this node has come with the removal at an index.
type erasing struct {
	index uint64
	// left are the places that may still have the file, with the reason if there is one.
	left []string
}

// eraseRemoved takes data files that an operator removed out of everything that this node has on disk. What it finished
// is on disk too, so that it continues after a restart.
func (n *Node) eraseRemoved(ctx context.Context) error {
	for {
		if _, err := n.store.Until(ctx, func(s *fsm.State) bool { return s.DataRemovedAt() > n.identity.Directory().Erased }); err != nil {
			return nil //nolint:nilerr // the wait ended because the node stops
		}
		if !clock.Sleep(ctx, eraseDelay) {
			return nil
		}
		state := n.store.State()
		index := state.DataRemovedAt()
		left := n.erase(ctx, state)
		n.erasing.Store(&erasing{index, left})
		if len(left) > 0 {
			if !clock.Sleep(ctx, eraseRetry) {
				return nil
			}
			continue
		}
		if err := n.identity.Update(func(d *identity.Directory) { d.Erased = index }); err != nil {
			return err
		}
		n.log.Info("removed data files are in no file of this node any more", "index", index)
	}
}

// erase cleans every place, and returns those that it could not clean.
func (n *Node) erase(ctx context.Context, state *fsm.State) (left []string) {
	for _, p := range n.dataLocations() {
		if err := p.clean(ctx, state); err != nil {
			n.log.Warn("a removed data file may still be on this node's disk", "place", p.name, "error", err)
			left = append(left, fmt.Sprintf("%s (%v)", p.name, err))
		}
	}
	return left
}

// RemovedData returns where this node still has data files that were removed.
func (n *Node) RemovedData() []string {
	index := n.store.State().DataRemovedAt()
	if index <= n.identity.Directory().Erased {
		return nil
	}
	if tried := n.erasing.Load(); tried != nil && tried.index == index && len(tried.left) > 0 {
		return tried.left
	}
	var names []string
	for _, p := range n.dataLocations() {
		names = append(names, p.name)
	}
	return names
}

func (n *Node) eraseCopies(ctx context.Context, _ *fsm.State) error {
	if n.cfg.EraseCopies == nil {
		return nil
	}
	return n.cfg.EraseCopies(ctx)
}

// eraseLog makes a snapshot without the files, and forgets the entries and snapshots from before it.
func (n *Node) eraseLog(ctx context.Context, state *fsm.State) error {
	last, err := n.disk.Log.LastIndex()
	if err != nil {
		return err
	}
	through := state.DataRemovedAt()
	removed := state.RemovedData()
	for index := through + 1; index <= last; index++ {
		var entry raft.Log
		if err := n.disk.Log.GetLog(index, &entry); err == nil && entry.Type == raft.LogCommand && removed.In(entry.Data) {
			through = index // it was under way when the file was removed, and was refused
		}
	}
	covered, err := n.disk.Covers(through)
	if err != nil {
		return err
	}
	if !covered {
		if err := n.snapshot(ctx, last-min(last, through)); err != nil {
			return err
		}
	}
	return n.disk.Erase(through)
}

// eraseAside cleans the logs that were set aside.
func (n *Node) eraseAside(_ context.Context, state *fsm.State) error {
	folders, err := identity.Aside(n.cfg.DataDirectory)
	if err != nil {
		return err
	}
	var problems []string
	for _, folder := range folders {
		if err := cleanAside(folder, state.RemovedData(), n.log); err != nil {
			problems = append(problems, fmt.Sprintf("%s: %v: delete the folder if nobody needs it", folder, err))
		}
	}
	slices.Sort(problems)
	if len(problems) > 0 {
		return fmt.Errorf("%w: %s", ErrDataDirectory, strings.Join(problems, "; "))
	}
	return nil
}
