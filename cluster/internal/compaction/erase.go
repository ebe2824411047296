package compaction

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// EraseDelay is the time between a removal and the shortening of the log. In this time the other nodes receive the
	// removal as an entry, so that they need no snapshot, and the last part of the file arrives if it was being sent.
	EraseDelay = time.Second
	// eraseRetry is the backoff after an attempt that failed.
	eraseRetry = 10 * time.Second
)

// dataLocation is where a node may have data files that an operator removed.
type dataLocation struct {
	name  string
	clean func(ctx context.Context, state *fsm.State) error
}

// dataLocations lists first the copies that users can read.
func (c *Compactor) dataLocations() []dataLocation {
	return []dataLocation{
		{"files for layers, or clones of the repository", c.eraseCopies},
		{"the log and the snapshots", c.EraseLog},
		{"archived Raft logs", c.scrubArchives},
	}
}

// eraseAttempt is the result of erasing the data that were removed up to an index.
type eraseAttempt struct {
	index uint64
	// remaining are the places that may still have the file, with the reason if there is one.
	remaining []string
}

// Erase deletes removed data files from this node's disk, until the context ends. It stores its progress, and so resumes
// after a restart.
func (c *Compactor) Erase(ctx context.Context) error {
	for {
		if _, err := c.cfg.Store.Until(ctx, func(s *fsm.State) bool { return s.DataRemovedAt() > c.cfg.Identity.Directory().Erased }); err != nil {
			return nil //nolint:nilerr // the wait ended because the node stops
		}
		if !clock.Sleep(ctx, EraseDelay) {
			return nil
		}
		state := c.cfg.Store.State()
		index := state.DataRemovedAt()
		left := c.eraseOnce(ctx, state)
		c.lastAttempt.Store(&eraseAttempt{index, left})
		if len(left) > 0 {
			if !clock.Sleep(ctx, eraseRetry) {
				return nil
			}
			continue
		}
		if err := c.cfg.Identity.Update(func(d *identity.Directory) { d.Erased = index }); err != nil {
			return err
		}
		c.cfg.Logger.Info("removed data files erased from this node", "index", index)
	}
}

// eraseOnce cleans every place, and returns those that it could not clean.
func (c *Compactor) eraseOnce(ctx context.Context, state *fsm.State) (left []string) {
	for _, p := range c.dataLocations() {
		if err := p.clean(ctx, state); err != nil {
			c.cfg.Logger.Warn("a removed data file may still be on this node's disk", "place", p.name, "error", err)
			left = append(left, fmt.Sprintf("%s (%v)", p.name, err))
		}
	}
	return left
}

// RemovedData returns where this node still has data files that were removed.
func (c *Compactor) RemovedData() []string {
	index := c.cfg.Store.State().DataRemovedAt()
	if index <= c.cfg.Identity.Directory().Erased {
		return nil
	}
	if tried := c.lastAttempt.Load(); tried != nil && tried.index == index && len(tried.remaining) > 0 {
		return tried.remaining
	}
	var names []string
	for _, p := range c.dataLocations() {
		names = append(names, p.name)
	}
	return names
}

func (c *Compactor) eraseCopies(ctx context.Context, _ *fsm.State) error {
	if c.cfg.EraseCopies == nil {
		return nil
	}
	return c.cfg.EraseCopies(ctx)
}

// EraseLog makes a snapshot without the files, and forgets the entries and snapshots from before it.
func (c *Compactor) EraseLog(ctx context.Context, state *fsm.State) error {
	last, err := c.cfg.Disk.Log.LastIndex()
	if err != nil {
		return err
	}
	through := state.DataRemovedAt()
	removed := state.RemovedData()
	for index := through + 1; index <= last; index++ {
		var entry raft.Log
		if err := c.cfg.Disk.Log.GetLog(index, &entry); err == nil && entry.Type == raft.LogCommand && removed.In(entry.Data) {
			through = index // a chunk that was in flight during the removal
		}
	}
	covered, err := c.cfg.Disk.Covers(through)
	if err != nil {
		return err
	}
	if !covered {
		err := c.Snapshot(ctx, last-min(last, through))
		if errors.Is(err, raft.ErrNothingNewToSnapshot) { // after a start, until the next entry, which an idle cluster never sends
			err = c.cfg.Disk.TrimLog(through)
		}
		if err != nil {
			return err
		}
	}
	return c.cfg.Disk.Erase(through)
}

// scrubArchives scrubs all archived logs in the data directory.
func (c *Compactor) scrubArchives(_ context.Context, state *fsm.State) error {
	folders, err := identity.Archives(c.cfg.DataDirectory)
	if err != nil {
		return err
	}
	var problems []string
	for _, folder := range folders {
		if err := scrubArchive(folder, state.RemovedData(), c.cfg.Logger); err != nil {
			problems = append(problems, fmt.Sprintf("%s: %v: delete the folder if nobody needs it", folder, err))
		}
	}
	slices.Sort(problems)
	if len(problems) > 0 {
		return fmt.Errorf("%w: %s", failure.ErrDataDirectory, strings.Join(problems, "; "))
	}
	return nil
}
