package sharedsettings

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// file is a node's shared settings, or those in effect.
type file struct {
	settings *pb.SettingsValue
	entries  entries
}

func newFile(s *fsm.Settings) *file {
	value := ValueOf(s)
	return &file{settings: value, entries: entriesOf(value, nil)}
}

// decodeFile reads a report as the state machine would store it.
func decodeFile(encoded []byte) (*file, error) {
	value := &pb.SettingsValue{}
	if err := proto.Unmarshal(encoded, value); err != nil {
		return nil, fmt.Errorf("decode the settings of a node: %w", err)
	}
	value.MaxDataBytes = cmp.Or(value.GetMaxDataBytes(), fsm.InitialMaxDataBytes)
	return newFile(fsm.SettingsOf(value)), nil
}

// hash identifies the value of a key.
func (f *file) hash(key string) string {
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(f.entries[key].value)))
}

// A change, as fsm.SettingsFile stores it, has two hashes. The first is of the file's value before the change, so that an
// edit which is taken back is no change. The second is of the value that was in effect then: if that has changed since,
// the later decision stands.
func encodeChange(from, inEffect string) string { return from + " " + inEffect }

func decodeChange(change string) (from, inEffect string) {
	from, inEffect, _ = strings.Cut(change, " ")
	return from, inEffect
}

// These stand in the place of a change's first hash.
const (
	// unapplied marks a value that is new in the files, but that nobody edited in this one. It is named, and never followed.
	unapplied = "-"
	// noOrigin marks an edit of such a value. It cannot be taken back, because the earlier value was not accepted either.
	noOrigin = ""
)

// Changes returns the changes to record with a new report of a node's file, which has a digest: those that are still
// pending, and the keys that differ from its last report. A first report has only unapplied keys.
func Changes(state *fsm.State, nodeID, digest string, report []byte) (map[string]string, error) {
	next, err := decodeFile(report)
	if err != nil {
		return nil, err
	}
	inEffect := newFile(state.Settings())
	var origins map[string]string
	if last := state.SettingsFile(nodeID); last != nil {
		origins, err = editOrigins(inEffect, next, last)
	} else {
		origins, err = firstOrigins(state, inEffect, next, digest)
	}
	if err != nil {
		return nil, err
	}
	changes := map[string]string{}
	for _, key := range diff(inEffect.entries, next.entries) {
		from, changed := origins[key]
		if changed && from != next.hash(key) {
			changes[key] = encodeChange(from, inEffect.hash(key))
		}
	}
	return changes, nil
}

// editOrigins returns the first hash of the change of each key that is new or pending in a file that was reported before.
func editOrigins(inEffect, next *file, last *fsm.SettingsFile) (map[string]string, error) {
	previous, err := decodeFile(last.Settings)
	if err != nil {
		return nil, err
	}
	origins := map[string]string{}
	// An edit may not fit the settings in effect: a field of a gate that they lack, or a whole gate where they have one.
	for _, key := range diff(inEffect.entries, next.entries) {
		if previous.hash(key) != next.hash(key) {
			origins[key] = unapplied
		}
	}
	edited := diff(previous.entries, next.entries)
	for _, key := range edited {
		origins[key] = previous.hash(key)
	}
	for key, from := range openChanges(inEffect, previous, last.Changes) {
		if from == unapplied && slices.Contains(edited, key) {
			from = noOrigin
		}
		origins[key] = from
	}
	return origins, nil
}

// firstOrigins marks the keys of a first report as unapplied that differ both from the settings in effect and from what the
// files said before. The other voters' reports tell that, because machines are replaced one at a time.
func firstOrigins(state *fsm.State, inEffect, next *file, digest string) (map[string]string, error) {
	origins := map[string]string{}
	for _, key := range diff(inEffect.entries, next.entries) {
		origins[key] = unapplied
	}
	reports := 0
	for n := range state.Nodes() {
		report := state.SettingsFile(n.ID)
		if report == nil {
			continue
		}
		reports++
		other, err := decodeFile(report.Settings)
		if err != nil {
			return nil, err
		}
		open := openChanges(inEffect, other, report.Changes)
		maps.DeleteFunc(origins, func(key, _ string) bool {
			_, isNew := open[key]
			return !isNew && other.hash(key) == next.hash(key)
		})
	}
	if reports == 0 && digest == state.Settings().FileDigest { // the file that set up the cluster, or was followed as a whole
		clear(origins)
	}
	return origins, nil
}

// openChanges returns the first hash of each recorded change that still asks for something, by key.
func openChanges(inEffect, own *file, changes map[string]string) map[string]string {
	open := map[string]string{}
	for _, key := range diff(inEffect.entries, own.entries) {
		recorded := key
		if _, found := changes[key]; !found { // 0.7.0 recorded the change of a rule's field under the rule
			recorded = cmp.Or(own.entries[key].parent, inEffect.entries[key].parent)
		}
		if from, then := decodeChange(changes[recorded]); then == inEffect.hash(recorded) {
			open[key] = from
		}
	}
	return open
}

// openKeys divides the keys of the open changes into edits and unapplied values, both sorted.
func openKeys(inEffect, own *file, changes map[string]string) (edits, others []string) {
	open := openChanges(inEffect, own, changes)
	for _, key := range slices.Sorted(maps.Keys(open)) {
		if open[key] == unapplied {
			others = append(others, key)
		} else {
			edits = append(edits, key)
		}
	}
	return edits, others
}

// Pending returns the keys that were edited in a node's file, and are not in effect.
func Pending(state *fsm.State, nodeID string) []string {
	edits, _ := OpenKeys(state, nodeID)
	return edits
}

// OpenKeys returns the keys that are new in a node's file, and not in effect. The pending ones take effect once a majority
// of the voters has edited them. The unapplied ones never do, such as those that came with a replaced machine.
func OpenKeys(state *fsm.State, nodeID string) (pending, notApplied []string) {
	report := state.SettingsFile(nodeID)
	if report == nil || len(report.Changes) == 0 {
		return nil, nil
	}
	own, err := decodeFile(report.Settings)
	if err != nil {
		return slices.Sorted(maps.Keys(report.Changes)), nil
	}
	return openKeys(newFile(state.Settings()), own, report.Changes)
}

// Follow returns the command that follows the keys which a majority of the voters have changed to the same value, or nil.
// Keys that would make the settings invalid stay pending.
func Follow(state *fsm.State, voters []string) *pb.FollowSettingsFiles {
	var changed []*fsm.SettingsFile
	for _, id := range voters {
		if report := state.SettingsFile(id); report != nil && len(report.Changes) > 0 {
			changed = append(changed, report)
		}
	}
	if len(changed)*2 <= len(voters) {
		return nil
	}
	inEffect := newFile(state.Settings())
	agreed := agreedKeys(inEffect, changed, len(voters))
	if len(agreed) == 0 {
		return nil
	}
	attempts := []map[string]*file{agreed}
	for _, key := range slices.Sorted(maps.Keys(agreed)) {
		attempts = append(attempts, map[string]*file{key: agreed[key]})
	}
	for _, sources := range attempts {
		if merged, err := merge(inEffect, sources); err == nil {
			keys := slices.Sorted(maps.Keys(sources))
			return &pb.FollowSettingsFiles{Settings: merged, Keys: keys, ExpectedRevision: state.Meta().SettingsRevision}
		}
	}
	return nil
}

// agreedKeys returns the pending keys that have one value in a majority of the files, each with one of these files.
func agreedKeys(inEffect *file, reports []*fsm.SettingsFile, voters int) map[string]*file {
	type proposal struct{ key, value string }
	votes := map[proposal]int{}
	agreed := map[string]*file{}
	for _, report := range reports {
		own, err := decodeFile(report.Settings)
		if err != nil {
			continue
		}
		edits, _ := openKeys(inEffect, own, report.Changes)
		for _, key := range edits {
			p := proposal{key, own.entries[key].value}
			votes[p]++
			if votes[p]*2 > voters {
				agreed[key] = own
			}
		}
	}
	return agreed
}
