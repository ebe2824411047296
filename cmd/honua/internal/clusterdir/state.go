package clusterdir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
)

const (
	stateFile = "state.json"
	// unusedFor is how long a new directory counts as unused. A backup from before the first installation has the mark
	// too, and must not pass for a new directory when it is restored after a total loss.
	unusedFor = 7 * 24 * time.Hour
)

// state is what a directory remembers of its cluster. A directory of 0.11.0 has none.
type state struct {
	// UnusedSince is when the directory was created. It is zero once a node is known to be installed.
	UnusedSince time.Time `json:"unusedSince,omitzero"`
	// Founding is set from the first installation out of an unused directory until its cluster exists.
	Founding bool                 `json:"founding,omitempty"`
	Nodes    map[string]nodeState `json:"nodes,omitempty"`
}

type nodeState struct {
	// Revisions has the revision that the node was last seen with, and those that it may have received since.
	Revisions []string `json:"revisions,omitempty"`
	Joined    bool     `json:"joined,omitempty"`
}

func (d *Dir) loadState() error {
	content, err := d.read(stateFile)
	if err == nil {
		err = json.Unmarshal(content, &d.state)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w\nRestore the file, or delete it", d.file(stateFile), err)
	}
	return nil
}

func (d *Dir) saveState() error { return d.writeJSON(stateFile, d.state) }

// Unused reports whether no cluster is known to have been created from the directory.
func (d *Dir) Unused(now time.Time) bool {
	return !d.state.UnusedSince.IsZero() && now.Sub(d.state.UnusedSince).Abs() < unusedFor
}

// Founding reports whether the directory's first cluster has been partly installed.
func (d *Dir) Founding() bool { return d.state.Founding }

// MarkUsed records that a node is installed, and whether the directory's first cluster has yet to form.
func (d *Dir) MarkUsed(founding bool) error {
	if d.state.UnusedSince.IsZero() && d.state.Founding == founding {
		return nil
	}
	d.state.UnusedSince = time.Time{}
	d.state.Founding = founding
	return d.saveState()
}

// Revisions returns the revisions that a node may have from this directory. Any other came from another copy of it.
func (d *Dir) Revisions(node string) []string {
	revisions := slices.Clone(d.state.Nodes[node].Revisions)
	if written := d.writtenArchive(node); written != nil {
		revisions = append(revisions, written.Revision())
	}
	return revisions
}

// Joined reports whether a node is known to have been a member of the cluster.
func (d *Dir) Joined(node string) bool {
	isFounder := d.Node(node).BootstrapExpect > 1
	_, recorded := d.state.Nodes[node]
	used := d.state.UnusedSince.IsZero() && !d.state.Founding
	// The founders of a cluster that was installed by hand were members before anything was recorded.
	return d.state.Nodes[node].Joined || (isFounder && !recorded && used)
}

// RecordSent records that a node may receive an archive. Call it first, so that an interruption loses nothing.
func (d *Dir) RecordSent(archive *nodearchive.Archive) error {
	return d.RecordRevision(archive.Node.Name, archive.Revision())
}

// RecordRevision is RecordSent for a node that receives only a part of an archive.
func (d *Dir) RecordRevision(name, revision string) error {
	return d.updateNodeState(name, func(node *nodeState) {
		if !slices.Contains(node.Revisions, revision) {
			node.Revisions = append(node.Revisions, revision)
		}
	})
}

// RecordReceived records that a node has an archive, and forgets its earlier ones. If one of them returns, somebody else
// has decided that.
func (d *Dir) RecordReceived(archive *nodearchive.Archive) error {
	return d.updateNodeState(archive.Node.Name, func(node *nodeState) { node.Revisions = []string{archive.Revision()} })
}

// RecordJoined records whether a node has been a member of the cluster.
func (d *Dir) RecordJoined(name string, joined bool) error {
	return d.updateNodeState(name, func(node *nodeState) { node.Joined = joined })
}

func (d *Dir) updateNodeState(name string, change func(*nodeState)) error {
	before, recorded := d.state.Nodes[name]
	after := nodeState{Revisions: slices.Clone(before.Revisions), Joined: d.Joined(name)}
	change(&after)
	if recorded && after.Joined == before.Joined && slices.Equal(after.Revisions, before.Revisions) {
		return nil
	}
	if d.state.Nodes == nil {
		d.state.Nodes = map[string]nodeState{}
	}
	d.state.Nodes[name] = after
	return d.saveState()
}
