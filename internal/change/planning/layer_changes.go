package planning

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// maxChangesBytes limits the changes in one command.
	maxChangesBytes = 32 << 10
	// keyDigits is the length of the digests in a fsm.LayerChange. Clusters store them.
	keyDigits = 12
)

// part is one of the things in a version that can be on hold: a layer, a service, the settings or the policy. The zero value is
// one that the version lacks.
type part struct {
	layer  *model.Layer
	source *model.DataSource
	// digest stands for a part that is no layer.
	digest string
	// tables are those of the version. Only format12Digests follows them, because holds were never stored with others.
	tables pinned.Tables
}

// parts returns the parts of a version by their names in a fsm.LayerChange.
func (v Version) parts() map[string]part {
	parts := map[string]part{}
	if v.Model == nil {
		return parts
	}
	settings := v.Model.Settings
	settings.Sources = nil
	settings.Overridden = nil
	parts[fsm.SettingsComponent] = part{digest: Digest(settings, v.Model.About)}
	if len(v.Policy) > 0 {
		parts[policyComponent] = part{digest: Digest(string(v.Policy))}
	}
	for _, service := range v.Model.Services {
		service.Layers = nil
		parts[servicePrefix+model.Fold(service.ID)] = part{digest: Digest(service)}
	}
	for _, l := range layersWithSources(v.Model) {
		source := cmp.Or(l.source, &model.DataSource{})
		parts[model.Fold(l.layer.ID)] = part{layer: l.layer, source: source, tables: v.Tables}
	}
	return parts
}

// definition returns a digest of everything but the data files. It leaves out what a new dialect can change without an edit.
func (p part) definition() string {
	if p.layer == nil {
		return p.digest
	}
	s := p.source
	return Digest(aspect.Only(*p.layer, aspect.All&^aspect.Import), s.Type, s.ConnectionString, s.Options, s.Capture)
}

// files returns the data files.
func (p part) files() []model.DataFile {
	switch {
	case p.source == nil || p.source.Data.SHA256 == "":
		return nil
	case len(p.source.Files) > 0:
		return p.source.Files
	}
	return []model.DataFile{p.source.Data}
}

func (p part) equal(other part) bool {
	if p.layer != nil && other.layer != nil && aspect.Changed(p.layer, other.layer)|aspect.Changed(p.source, other.source) == aspect.None {
		return true // this is much cheaper than the digests
	}
	return slices.Equal(p.files(), other.files()) && p.definition() == other.definition()
}

// sources returns the keys of the files or the table that a layer reads. A table is known by its name alone, because each
// environment has a database of its own.
func (p part) sources() (keys []string) {
	for _, file := range p.files() {
		keys = append(keys, key(file.Path))
	}
	if p.layer != nil && len(keys) == 0 {
		keys = append(keys, key(strings.TrimPrefix(model.Fold(p.layer.Table), "public."), p.fileOnNodes()))
	}
	return keys
}

// fileOnNodes returns the path of a file that is not in the repository, or "".
func (p part) fileOnNodes() string {
	if p.source.Type == model.TypePostgreSQL {
		return ""
	}
	return p.source.ConnectionString
}

// changedFiles returns the keys of the contents that are new since an earlier part, and of the paths that are gone.
func (p part) changedFiles(earlier part) (keys []string) {
	gone := map[string]model.DataFile{}
	for _, file := range earlier.files() {
		gone[file.Path] = file
	}
	for _, file := range p.files() {
		if gone[file.Path] != file {
			keys = append(keys, key(file.SHA256))
		}
		delete(gone, file.Path)
	}
	for _, path := range slices.Sorted(maps.Keys(gone)) {
		keys = append(keys, key(path))
	}
	return keys
}

func key(values ...any) string { return Digest(values...)[:keyDigits] }

// changedParts returns the sorted names of the parts that differ.
func changedParts(before, after map[string]part) (names []string) {
	all := maps.Clone(before)
	maps.Copy(all, after)
	for name := range all {
		if !before[name].equal(after[name]) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// LayerChanges returns how the layers of two versions differ (I39).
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

// HeadDifference is how the head differs from a waiting version, in the layers which that version changes (I21).
type HeadDifference struct {
	// Layers are sorted. Reverted are those that the head has as they are served.
	Layers, Reverted []string
	// Digest identifies what the head has of the Layers.
	Digest string
}

// CompareWithHead returns the HeadDifference of a waiting version. The data files of feeds may differ.
func CompareWithHead(served, waiting, head Version, isFeed func(layer string) bool) (difference HeadDifference) {
	now := served.parts()
	waits := waiting.parts()
	newest := head.parts()
	var digests []string
	for _, name := range changedParts(now, waits) {
		p := newest[name]
		digest := p.definition()
		if p.equal(waits[name]) || (isFeed(name) && digest == waits[name].definition()) {
			continue
		}
		if !isFeed(name) {
			digest = Digest(digest, p.files())
		}
		digests = append(digests, name, digest)
		difference.Layers = append(difference.Layers, name)
		if p.equal(now[name]) {
			difference.Reverted = append(difference.Reverted, name)
		}
	}
	difference.Digest = Digest(digests)
	return difference
}
