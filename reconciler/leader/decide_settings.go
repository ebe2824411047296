package leader

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/config/sharedsettings"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// decideSettings records the shared settings in the voters' files, and follows the keys that change in a majority of them.
// All its commands have one key, so that each is decided on the result of the one before.
func decideSettings(in Inputs, d *Decisions) {
	if in.State.Meta().SettingsRevision == 0 && (decideWholeFiles(in, d) || !filesComplete(in)) {
		return
	}
	for _, id := range in.Voters {
		if m := newFileReport(in, id); m != nil {
			d.propose("settings", &pb.Payload{Command: &pb.Payload_RecordSettingsFile{RecordSettingsFile: m}})
			return
		}
	}
	if m := sharedsettings.Follow(in.State, in.Voters); m != nil {
		d.propose("settings", &pb.Payload{Command: &pb.Payload_FollowSettingsFiles{FollowSettingsFiles: m}})
	}
}

// decideWholeFiles applies until the state has its first report of a file, as after an upgrade from 0.6.0: files replace all
// settings, once a majority of them agree on new ones. It reports whether they do.
func decideWholeFiles(in Inputs, d *Decisions) (pending bool) {
	supporters := map[string][]string{}
	content := map[string][]byte{}
	for _, id := range in.Voters {
		n := in.State.Node(id)
		if n == nil || n.SettingsDigest == "" || n.SettingsDigest == in.State.Settings().FileDigest {
			continue
		}
		supporters[n.SettingsDigest] = append(supporters[n.SettingsDigest], id)
		if s := in.Peers[id].Status; s.GetSettingsDigest() == n.SettingsDigest && len(s.GetSettings()) > 0 {
			content[n.SettingsDigest] = s.GetSettings()
		}
	}
	for _, digest := range slices.Sorted(maps.Keys(supporters)) {
		nodes := supporters[digest]
		if len(nodes)*2 <= len(in.Voters) {
			continue
		}
		settings := &pb.SettingsValue{}
		if proto.Unmarshal(content[digest], settings) == nil && len(settings.GetEnvironments()) > 0 {
			d.propose("settings", &pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{
				Settings: settings, FileDigest: digest, Supporters: nodes, Reason: "the files of a majority of the voters say so",
			}}})
		}
		return true
	}
	return false
}

// filesComplete reports whether the state has the digests of a majority of the files with all their keys. Nodes leave out the
// keys that the enabled format lacks, so a file can change with the format, and decideWholeFiles has to see that first.
func filesComplete(in Inputs) bool {
	complete := 0
	for _, id := range in.Voters {
		if status := completeStatus(in, id); status != nil && status.GetSettingsDigest() == in.State.Node(id).SettingsDigest {
			complete++
		}
	}
	return complete*2 > len(in.Voters)
}

// completeStatus returns a node's status, if it comes from the registered incarnation and has all keys of the node's
// file.
func completeStatus(in Inputs, id string) *pb.GetNodeStatusResponse {
	n := in.State.Node(id)
	status := in.Peers[id].Status
	if n == nil || status.GetIncarnation() != n.Incarnation || status.GetSettingsDigest() == "" {
		return nil
	}
	if status.GetEnabledFormat() < in.State.Meta().Format { // it still replays its log, and may report the defaults of an earlier format
		return nil
	}
	return status
}

// newFileReport returns the command that records a node's file, or nil if there is nothing new.
func newFileReport(in Inputs, id string) *pb.RecordSettingsFile {
	status := completeStatus(in, id)
	recorded := recordedFile(in.State, id)
	if len(status.GetSettings()) == 0 || status.GetSettingsDigest() == recorded {
		return nil
	}
	changes, err := sharedsettings.Changes(in.State, id, status.GetSettingsDigest(), status.GetSettings())
	if err != nil {
		return nil
	}
	return &pb.RecordSettingsFile{
		NodeId: id, Incarnation: status.GetIncarnation(), Digest: status.GetSettingsDigest(), Settings: status.GetSettings(),
		PreviousDigest: recorded, Changes: changes,
	}
}

// recordedFile returns the digest of the last report of a node's file, or "".
func recordedFile(state *fsm.State, id string) string {
	if report := state.SettingsFile(id); report != nil {
		return report.Digest
	}
	return ""
}

// knownFile returns the digest of the settings that a node need not send with its status.
func knownFile(state *fsm.State, id string) string {
	n := state.Node(id)
	switch {
	case state.Settings() == nil:
		return ""
	case n != nil && !n.Voter:
		return n.SettingsDigest
	}
	return recordedFile(state, id)
}
