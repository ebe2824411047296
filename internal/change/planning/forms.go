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

// Form returns a digest that is equal for versions which differ in no layer, data source, access right, setting or policy,
// such as those before and after a change of a README. Versions of different dialects differ.
func (v Version) Form() string {
	settings := v.Model.Settings
	settings.Sources = nil
	settings.Overridden = nil
	return Digest(v.Dialect, v.Model.About, v.Model.Services, v.Model.DataSources, settings, string(v.Policy))
}

// The parts of a layer's form. Different people change them, so one can return while another moves on.
const (
	dataPart = iota // the layer's files in the repository
	definitionPart
	accessPart
	partCount
)

// layerForm identifies what readers get of a layer, or that they get nothing. Clusters store its digests, so they must
// not change between releases. Each also covers the layer's id.
type layerForm struct {
	parts    [partCount]uint64
	hasFiles bool
}

// formIndex finds the forms of a model's layers by their ids in lower case.
type formIndex struct {
	layers map[string]fingerprintedLayer
}

func newFormIndex(m *model.Model) formIndex {
	index := formIndex{layers: map[string]fingerprintedLayer{}}
	for _, l := range layersWithSources(model.OrEmpty(m)) {
		index.layers[strings.ToLower(l.layer.ID)] = l
	}
	return index
}

func (x formIndex) form(id string) (form layerForm) {
	var values [partCount]string
	if l, found := x.layers[id]; found {
		source := *cmp.Or(l.source, &model.DataSource{})
		values[dataPart] = dataDigest(source)
		values[definitionPart] = Digest(aspect.Only(*l.layer, visible&^aspect.Access), source.Type, source.ConnectionString, source.Options)
		values[accessPart] = strconv.FormatBool(l.layer.Private)
	}
	for part, value := range values {
		form.parts[part], _ = strconv.ParseUint(Digest(id, part, value)[:16], 16, 64) // a digest is hexadecimal
	}
	form.hasFiles = values[dataPart] != ""
	return form
}

// layerChange is a layer whose form differs between two models.
type layerChange struct {
	// id is in lower case. layer is the later one, unless that is missing.
	id            string
	layer         *model.Layer
	before, after layerForm
}

// changedLayers yields the layers whose forms differ, sorted by id. Either model may be nil.
func changedLayers(before, after *model.Model) iter.Seq[layerChange] {
	return func(yield func(layerChange) bool) {
		earlier, later := newFormIndex(before), newFormIndex(after)
		all := maps.Clone(earlier.layers)
		maps.Copy(all, later.layers)
		for _, id := range slices.Sorted(maps.Keys(all)) {
			was, is := earlier.layers[id], later.layers[id]
			if aspect.Changed(was.layer, is.layer)|aspect.Changed(was.source, is.source) == aspect.None {
				continue // this is much cheaper than the digests
			}
			change := layerChange{id: id, layer: all[id].layer, before: earlier.form(id), after: later.form(id)}
			if change.before != change.after && !yield(change) {
				return
			}
		}
	}
}

// RevertedLayers returns the layers of which a waiting version changes a part that the newest version takes back: to the
// served form, or to that of a version in between, which precedes the waiting one. served may be nil.
func RevertedLayers(served, waiting, newest *model.Model, between iter.Seq[*model.Model], exempt func(layer string) bool) (ids []string) {
	servedForms := newFormIndex(served)
	earlier := sync.OnceValue(func() []formIndex {
		indexes := []formIndex{servedForms}
		for m := range between {
			indexes = append(indexes, newFormIndex(m))
		}
		return indexes
	})
	for change := range changedLayers(waiting, newest) {
		if exempt(change.id) {
			continue
		}
		for part, now := range servedForms.form(change.id).parts {
			waits, head := change.before.parts[part], change.after.parts[part]
			hasHead := func(x formIndex) bool { return x.form(change.id).parts[part] == head }
			if waits != now && waits != head && slices.ContainsFunc(earlier(), hasHead) {
				ids = append(ids, change.layer.ID)
				break
			}
		}
	}
	return ids
}
