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

// Changes returns the changes to record with a new report of a node's file: those that are still pending, and the keys that
// differ from its last report. A first report has none.
func Changes(state *fsm.State, nodeID string, report []byte) (map[string]string, error) {
	next, err := decodeFile(report)
	last := state.SettingsFile(nodeID)
	if err != nil || last == nil {
		return nil, err
	}
	previous, err := decodeFile(last.Settings)
	if err != nil {
		return nil, err
	}
	inEffect := newFile(state.Settings())
	origins := map[string]string{}
	for _, key := range diff(previous.entries, next.entries) {
		origins[key] = previous.hash(key)
	}
	for _, key := range pending(inEffect, previous, last.Changes) {
		origins[key], _ = decodeChange(last.Changes[key])
	}
	changes := map[string]string{}
	for _, key := range diff(inEffect.entries, next.entries) {
		if from, changed := origins[key]; changed && from != next.hash(key) {
			changes[key] = encodeChange(from, inEffect.hash(key))
		}
	}
	return changes, nil
}

// pending returns the keys of the recorded changes that still ask for something.
func pending(inEffect, own *file, changes map[string]string) []string {
	return slices.DeleteFunc(diff(inEffect.entries, own.entries), func(key string) bool {
		_, then := decodeChange(changes[key])
		return then != inEffect.hash(key)
	})
}

// Pending returns the keys that have changed in a node's file, and are not in effect.
func Pending(state *fsm.State, nodeID string) []string {
	report := state.SettingsFile(nodeID)
	if report == nil || len(report.Changes) == 0 {
		return nil
	}
	own, err := decodeFile(report.Settings)
	if err != nil {
		return slices.Sorted(maps.Keys(report.Changes))
	}
	return pending(newFile(state.Settings()), own, report.Changes)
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
		for _, key := range pending(inEffect, own, report.Changes) {
			p := proposal{key, own.entries[key].value}
			votes[p]++
			if votes[p]*2 > voters {
				agreed[key] = own
			}
		}
	}
	return agreed
}
