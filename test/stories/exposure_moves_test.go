package stories

import (
	"fmt"
	"maps"
	"slices"
)

// origin is a row with the name of its dataset.
type origin struct {
	record
	dataset string
}

func (x *exposureStory) newRow(name, status, zone string, file int) record {
	r := record{Serial: x.unique(), Status: status, Zone: zone, File: file}
	x.rows[r.Serial] = origin{r, name}
	return r
}

// newDataset has three rows of each status in each zone.
func (x *exposureStory) newDataset(name, kind string) *dataset {
	d := &dataset{Kind: kind}
	for range 3 {
		for _, status := range []string{"open", "secret"} {
			d.Rows = append(d.Rows, x.newRow(name, status, "north", 0), x.newRow(name, status, "south", 0))
		}
	}
	return d
}

func (x *exposureStory) chance(in int) bool { return x.random.IntN(in) == 0 }

func (x *exposureStory) someColumns() []string {
	if x.chance(4) {
		return nil
	}
	return slices.DeleteFunc(allColumns(), func(column string) bool { return column != "name" && !x.chance(3) })
}

func (x *exposureStory) someFilter() string {
	return pick(x.story, slices.Sorted(maps.Keys(filters())))
}

func (x *exposureStory) someLayer(dataset string) *exposedLayer {
	return &exposedLayer{
		Dataset: dataset, Service: pick(x.story, services()), Columns: x.someColumns(), Filter: x.someFilter(), Private: x.chance(3),
		IDColumn: pick(x.story, []string{"", "", "code", "phone"}), Spelling: x.random.IntN(12),
	}
}

// move is one edit of a town. A harmless one must be Low.
type move struct {
	harmless bool
	apply    func()
}

// edit returns a town with one more change, and says which.
func (x *exposureStory) edit(before town) (t town, what string, harmless bool) {
	t = before.clone()
	id := pick(x.story, slices.Sorted(maps.Keys(t.Layers)))
	moves := x.layerMoves(t, id)
	maps.Copy(moves, x.dataMoves(t, t.Layers[id].Dataset))
	what = pick(x.story, slices.Sorted(maps.Keys(moves)))
	moves[what].apply()
	if len(t.Layers) < 2 || encode(t) == encode(before) {
		return x.edit(before)
	}
	return t, what + " of " + id, moves[what].harmless
}

func (x *exposureStory) layerMoves(t town, id string) map[string]move {
	l := t.Layers[id]
	if t.Overrides[id] != nil && x.chance(2) {
		l = t.Overrides[id]
	}
	add := func(l *exposedLayer) { t.Layers[fmt.Sprint("layer", x.unique())] = l }
	kind := t.Datasets[l.Dataset].Kind
	return map[string]move{
		"a layer on the same data": {apply: func() { add(x.someLayer(l.Dataset)) }},
		"a layer on any data":      {apply: func() { add(x.someLayer(pick(x.story, slices.Sorted(maps.Keys(t.Datasets))))) }},
		"a private whole": {apply: func() {
			add(&exposedLayer{Dataset: l.Dataset, Service: "police", Private: true, Spelling: x.random.IntN(12)})
		}},
		"a copy in another service": {apply: func() {
			copied := *l
			copied.Service = pick(x.story, services())
			add(&copied)
		}},
		"a rename without access": {apply: func() {
			delete(t.Layers, id)
			delete(t.Overrides, id)
			l.Private = false
			add(l)
		}},
		"the removal": {apply: func() {
			delete(t.Layers, id)
			delete(t.Overrides, id)
		}},
		"an override":      {apply: func() { t.Overrides[id] = x.someLayer(l.Dataset) }},
		"no override":      {apply: func() { delete(t.Overrides, id) }},
		"the access":       {apply: func() { l.Private = !l.Private }},
		"the service":      {apply: func() { l.Service = pick(x.story, services()) }},
		"the filter":       {apply: func() { l.Filter = x.someFilter() }},
		"the columns":      {apply: func() { l.Columns = x.someColumns() }},
		"the id column":    {apply: func() { l.IDColumn = pick(x.story, []string{"", "code", "phone"}) }},
		"another spelling": {apply: func() { l.Spelling++ }},

		"the title":        {true, func() { l.Title++ }},
		"a keyword":        {true, func() { l.Keywords = !l.Keywords }},
		"the source's id":  {true, func() { l.SourceName++ }},
		"filter's spacing": {true, func() { l.Spaces += min(1, len(l.Filter)) }},
		"the stated srid":  {true, func() { l.StatesSRID = l.StatesSRID != (kind != onNodes && kind != inDatabase) }},
	}
}

func (x *exposureStory) dataMoves(t town, name string) map[string]move {
	d := t.Datasets[name]
	moves := map[string]move{
		"new data": {apply: func() {
			added := fmt.Sprint("data", x.unique())
			t.Datasets[added] = x.newDataset(added, inFile)
			t.Layers[added] = x.someLayer(added)
		}},
		"a private file beside the trails": {apply: func() {
			added := fmt.Sprint("nests", x.unique())
			t.Datasets[added] = x.newDataset(added, inFolder)
			t.Layers[added] = &exposedLayer{Dataset: added, Service: "police", Private: true}
		}},
	}
	if d.Kind == onNodes || d.Kind == inDatabase { // commits do not change their data
		return moves
	}
	nightly := move{true, func() {
		file := 0
		if d.Kind == inPattern {
			file = d.Rows[len(d.Rows)-1].File + 1
		}
		d.Rows[x.random.IntN(len(d.Rows))].Edits = x.unique()
		d.Rows = append(d.Rows, x.newRow(name, "open", pick(x.story, []string{"north", "south"}), file))
	}}
	moves["the nightly update"] = nightly
	moves["another nightly update"] = nightly
	if d.Kind == inFile {
		moves["the spelling of a value"] = move{apply: func() { d.Respelled = !d.Respelled }}
	}
	return moves
}
