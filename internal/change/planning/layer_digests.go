package planning

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
)

// VisibleDigest returns a digest that is equal for versions which differ in no layer, data source, access right, setting or policy,
// such as those before and after a change of a README. Versions of different dialects differ.
func (v Version) VisibleDigest() string {
	settings := v.Model.Settings
	settings.Sources = nil
	settings.Overridden = nil
	return Digest(v.Dialect, v.Model.About, v.Model.Services, v.Model.DataSources, settings, string(v.Policy))
}

// The parts of a layer, each of which has a digest. Different people change them, so one can return while another moves on.
const (
	dataPart = iota // the layer's files in the repository
	definitionPart
	accessPart
	partCount
)

// layerDigests identifies what readers get of a layer, or that they get nothing. Clusters store these digests, so they must
// not change between releases. Each also covers the layer's id.
type layerDigests struct {
	parts    [partCount]uint64
	hasFiles bool
}

// layerIndex finds the digests of a model's layers by their ids in lower case.
type layerIndex struct {
	layers map[string]fingerprintedLayer
}

func newLayerIndex(m *model.Model) layerIndex {
	index := layerIndex{layers: map[string]fingerprintedLayer{}}
	for _, l := range layersWithSources(model.OrEmpty(m)) {
		index.layers[strings.ToLower(l.layer.ID)] = l
	}
	return index
}

func (x layerIndex) digests(id string) (digest layerDigests) {
	var values [partCount]string
	if l, found := x.layers[id]; found {
		source := *cmp.Or(l.source, &model.DataSource{})
		values[dataPart] = dataDigest(source)
		values[definitionPart] = Digest(aspect.Only(*l.layer, visible&^aspect.Access), source.Type, source.ConnectionString, source.Options)
		values[accessPart] = strconv.FormatBool(l.layer.Private)
	}
	for part, value := range values {
		digest.parts[part], _ = strconv.ParseUint(Digest(id, part, value)[:16], 16, 64) // a digest is hexadecimal
	}
	digest.hasFiles = values[dataPart] != ""
	return digest
}

// layerChange is a layer whose digests differ between two models.
type layerChange struct {
	// id is in lower case. layer is the later one, unless that is missing.
	id            string
	layer         *model.Layer
	before, after layerDigests
}

// changedLayers yields the layers whose digests differ, sorted by id. Either model may be nil.
func changedLayers(before, after *model.Model) iter.Seq[layerChange] {
	return func(yield func(layerChange) bool) {
		earlier, later := newLayerIndex(before), newLayerIndex(after)
		all := maps.Clone(earlier.layers)
		maps.Copy(all, later.layers)
		for _, id := range slices.Sorted(maps.Keys(all)) {
			was, is := earlier.layers[id], later.layers[id]
			if aspect.Changed(was.layer, is.layer)|aspect.Changed(was.source, is.source) == aspect.None {
				continue // this is much cheaper than the digests
			}
			change := layerChange{id: id, layer: all[id].layer, before: earlier.digests(id), after: later.digests(id)}
			if change.before != change.after && !yield(change) {
				return
			}
		}
	}
}

// RevertedLayers returns the layers of which a waiting version changes a part that the newest version takes back: to the
// served digest, or to that of a version in between, which precedes the waiting one. served may be nil.
func RevertedLayers(served, waiting, newest *model.Model, between iter.Seq[*model.Model], exempt func(layer string) bool) (ids []string) {
	servedForms := newLayerIndex(served)
	earlier := sync.OnceValue(func() []layerIndex {
		indexes := []layerIndex{servedForms}
		for m := range between {
			indexes = append(indexes, newLayerIndex(m))
		}
		return indexes
	})
	for change := range changedLayers(waiting, newest) {
		if exempt(change.id) {
			continue
		}
		for part, now := range servedForms.digests(change.id).parts {
			waits, head := change.before.parts[part], change.after.parts[part]
			hasHead := func(x layerIndex) bool { return x.digests(change.id).parts[part] == head }
			if waits != now && waits != head && slices.ContainsFunc(earlier(), hasHead) {
				ids = append(ids, change.layer.ID)
				break
			}
		}
	}
	return ids
}
