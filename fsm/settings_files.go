package fsm

import (
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// SettingsFile is what the present incarnation of a voter last reported of the shared settings in its own file. The leader
// compares each report with it, so that only the keys that somebody edited are followed.
type SettingsFile struct {
	NodeID string
	Digest string
	// Settings is an encoded SettingsValue.
	Settings []byte
	// Changes has the keys that are new in the file and not in effect. The state machine does not interpret the values.
	Changes map[string]string
}

var settingsFileCodec = codec[SettingsFile]{
	textField(1, func(f *SettingsFile) *string { return &f.NodeID }),
	textField(2, func(f *SettingsFile) *string { return &f.Digest }),
	blobField(3, func(f *SettingsFile) *[]byte { return &f.Settings }),
	textMapField(4, func(f *SettingsFile) *map[string]string { return &f.Changes }),
}

// SettingsFile returns the last report of a node's file, or nil.
func (s *State) SettingsFile(nodeID string) *SettingsFile {
	return tablesOf(s).settingsFiles.get(nodeID)
}

// recordSettingsFile stores a report. It changes no setting. The first one ends the time in which files replace the settings
// as a whole.
func (c *change) recordSettingsFile(command *pb.RecordSettingsFile) (Result, error) {
	n := c.nodes.get(command.GetNodeId())
	if n == nil || n.Incarnation != command.GetIncarnation() {
		return Result{}, refuse(ClassAborted, CodeStaleIncarnation, "node %q has another data directory now", command.GetNodeId())
	}
	previous := ""
	if known := c.settingsFiles.get(n.ID); known != nil {
		previous = known.Digest
	}
	if previous != command.GetPreviousDigest() {
		return Result{}, refuse(ClassAborted, CodeStaleBase, "the file of node %q was not compared with its last report", n.ID)
	}
	file := &SettingsFile{NodeID: n.ID, Digest: command.GetDigest(), Settings: command.GetSettings()}
	if previous != "" || c.meta.Format >= format.UnappliedSettings {
		file.Changes = command.GetChanges()
	}
	c.settingsFiles.put(file)
	c.meta.SettingsRevision = max(c.meta.SettingsRevision, 1)
	return Result{}, nil
}

// followSettingsFiles changes the keys that a majority of the voters have changed in their files. Each change is followed
// once, so that it does not undo what an admin applies later.
func (c *change) followSettingsFiles(command *pb.FollowSettingsFiles) (Result, error) {
	if command.GetExpectedRevision() != c.meta.SettingsRevision {
		return Result{}, refuse(ClassAborted, CodeStaleBase, "the settings have changed since the files were compared with them")
	}
	settings, err := c.settingsOf(command.GetSettings(), c.meta.Settings.FileDigest)
	if err != nil {
		return Result{}, err
	}
	for _, known := range slices.Collect(c.settingsFiles.all("")) {
		file := *known
		file.Changes = maps.Clone(known.Changes)
		for _, key := range command.GetKeys() {
			delete(file.Changes, key)
		}
		c.settingsFiles.put(&file)
	}
	keys := shorten(strings.Join(command.GetKeys(), " "))
	c.audit("settings.set", "", "settings", "these keys changed in the files of a majority of the voters", keys)
	c.adopt(settings)
	return Result{}, nil
}
