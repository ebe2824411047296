package planning

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxChangesBytes limits the changes in one command.
const maxChangesBytes = 32 << 10

// LayerChanges returns how the layers of two versions differ, in the form of format 13.
func LayerChanges(before, after Version) (changes []*pb.LayerChangeValue) {
	earlier := before.parts()
	later := after.parts()
	limited := func(keys []string) []string { return keys[:min(len(keys), fsm.MaxLayerFiles)] }
	for _, name := range changedParts(earlier, later) {
		was := earlier[name]
		is := later[name]
		change := &pb.LayerChangeValue{Name: name, Sources: limited(is.sources()), NewSources: !slices.Equal(was.sources(), is.sources())}
		change.Files = limited(is.changedFiles(was))
		change.FilesOnly = was.definition() == is.definition()
		changes = append(changes, change)
	}
	return changes
}

// FitChanges returns changes that fit into a command. What it leaves out can only make a hold stop more.
func FitChanges(changes []*pb.LayerChangeValue) []*pb.LayerChangeValue {
	if proto.Size(&pb.CompareHead{Changes: changes}) > maxChangesBytes {
		return []*pb.LayerChangeValue{{Name: fsm.AllLayers}}
	}
	return changes
}

// StoredChanges returns how two versions of a state differ, for a command. If one cannot be read, all layers differ.
func (c *Versions) StoredChanges(state *fsm.State, environment, from, to string) []*pb.LayerChangeValue {
	before, beforeErr := c.Stored(state, environment, from)
	after, afterErr := c.Stored(state, environment, to)
	if beforeErr != nil || afterErr != nil {
		return []*pb.LayerChangeValue{{Name: fsm.AllLayers}}
	}
	return FitChanges(LayerChanges(before, after))
}
