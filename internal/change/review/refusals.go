package review

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
)

// RefusedVersions returns the refusals of an environment with all their items, including those that the leader has yet to
// store. So no review depends on how far it has got with that. Such records are not Complete.
func (r Reader) RefusedVersions(env *fsm.Environment) []*fsm.RefusedVersion {
	var records, incomplete []*fsm.RefusedVersion
	for stored := range r.state.RefusedVersions(env.Name) {
		if stored.Complete {
			records = append(records, stored)
		} else {
			incomplete = append(incomplete, stored)
		}
	}
	has := func(record *fsm.RefusedVersion) bool {
		return slices.ContainsFunc(records, func(known *fsm.RefusedVersion) bool { return known.ID == record.ID && known.Digest == record.Digest })
	}
	records = append(records, slices.DeleteFunc(r.adopted(env), has)...)
	records = append(records, slices.DeleteFunc(r.revertedFeeds(env, records), has)...)
	for _, stored := range slices.DeleteFunc(incomplete, has) {
		completed := *stored
		completed.Items = r.itemsOf(stored)
		records = append(records, &completed)
	}
	return records
}

// itemsOf lists what a person has refused with a version.
func (r Reader) itemsOf(refused *fsm.RefusedVersion) (items []fsm.RefusedItem) {
	changes, err := r.versions.Changes(r.state, refused.Environment, refused.Against, refused.Digest)
	if err != nil {
		return []fsm.RefusedItem{{Kind: fsm.ItemHold, Layer: fsm.AllLayers}}
	}
	// Another version may have become active after the API checked the layers. The person then meant something else.
	narrowed := len(refused.Layers) > 0 && (refused.PassedOver || len(Unchanged(refused.Layers, changes)) == 0)
	for _, change := range changes {
		if narrowed && !slices.Contains(refused.Layers, change.Name) {
			continue
		}
		items = append(items, fsm.RefusedItem{Kind: fsm.ItemHold, Layer: change.Name})
		items = appendItems(items, fsm.ItemSource, change.Name, change.Sources...)
		items = appendItems(items, fsm.ItemContent, change.Name, change.Content...)
		if change.FilesOnly && refused.Reason == fsm.RefusedByRollback { // no policy overrules a rejection
			items = appendItems(items, fsm.ItemReplaceable, change.Name, append([]string{""}, change.Replaced...)...)
		}
	}
	return items
}

// Unchanged returns those of some layers that no change names.
func Unchanged(layers []string, changes []planning.Change) []string {
	changed := indexChanges(changes).byName
	return slices.DeleteFunc(slices.Clone(layers), func(layer string) bool {
		_, found := changed[layer]
		return found
	})
}

func appendItems(items []fsm.RefusedItem, kind fsm.ItemKind, layer string, digests ...string) []fsm.RefusedItem {
	for _, digest := range digests {
		items = append(items, fsm.RefusedItem{Kind: kind, Layer: layer, Digest: digest})
	}
	return items
}

// LayerHold is the hold that one refusal has placed on one layer.
type LayerHold struct {
	Layer   string
	Refusal *fsm.RefusedVersion
	// Dormant means that the head has the layer as it is served, and that this form is not refused content.
	Dormant bool
	// EndedBy are those who have asked to end it.
	EndedBy []string
}

// Holds returns the holds of an environment, sorted by layer and then by age.
func (r Reader) Holds(env *fsm.Environment) (holds []LayerHold) {
	listed := map[[2]string]int{}
	for _, refused := range r.RefusedVersions(env) {
		dormant := r.dormant(env, refused)
		voters := map[string][]string{}
		for _, vote := range refused.Votes {
			voters[vote.Layer] = append(voters[vote.Layer], vote.Approver)
		}
		for _, item := range refused.Items {
			if item.Kind != fsm.ItemHold {
				continue
			}
			key := [2]string{refused.ID, item.Layer}
			if i, found := listed[key]; found { // the rollback passed over another version of the layer
				holds[i].Dormant = holds[i].Dormant && dormant[item.Layer]
				continue
			}
			listed[key] = len(holds)
			holds = append(holds, LayerHold{Layer: item.Layer, Refusal: refused, Dormant: dormant[item.Layer], EndedBy: voters[item.Layer]})
		}
	}
	slices.SortStableFunc(holds, func(a, b LayerHold) int {
		return cmp.Or(cmp.Compare(a.Layer, b.Layer), cmp.Compare(a.Refusal.Since, b.Refusal.Since))
	})
	return holds
}

// dormant returns the layers whose holds ask about nothing that is in Git now. If a version is unreadable, there are none.
func (r Reader) dormant(env *fsm.Environment, refused *fsm.RefusedVersion) map[string]bool {
	dormant := map[string]bool{}
	for _, item := range refused.Items {
		if item.Kind == fsm.ItemHold && item.Layer != fsm.AllLayers {
			dormant[item.Layer] = true
		}
	}
	_, head := r.head(env)
	if len(dormant) == 0 || head == "" {
		return nil
	}
	active := env.Base().Digest
	upcoming, upcomingErr := r.versions.Changes(r.state, env.Name, active, head)
	served, servedErr := r.versions.Changes(r.state, env.Name, "", active)
	if upcomingErr != nil || servedErr != nil {
		return nil
	}
	changes := indexChanges(upcoming)
	for _, item := range refused.Items {
		_, changed := changes.byName[item.Layer]
		renamed := item.Kind == fsm.ItemSource && len(changes.byNewSource[item.Digest]) > 0
		if changed || renamed || (item.Kind == fsm.ItemContent && isServed(served, item)) { // a restore can serve refused content
			delete(dormant, item.Layer)
		}
	}
	return dormant
}

// isServed reports whether an item's layer is served with its content. served are the changes from nothing to the active version.
func isServed(served []planning.Change, item fsm.RefusedItem) bool {
	i, exists := slices.BinarySearchFunc(served, item.Layer, func(c planning.Change, name string) int { return cmp.Compare(c.Name, name) })
	if !exists {
		return item.Digest == planning.Removal(item.Layer)
	}
	return slices.Contains(served[i].Content, item.Digest)
}

// RefusedLayers returns the layers that are on hold, or that have refused content in a version. fsm.AllLayers among them
// stands for all.
func (r Reader) RefusedLayers(env *fsm.Environment, digest string) map[string]bool {
	layers := map[string]bool{}
	refusals := r.RefusedVersions(env)
	if len(refusals) == 0 {
		return layers
	}
	content := map[string]bool{}
	for _, refused := range refusals {
		dormant := r.dormant(env, refused)
		for _, item := range refused.Items {
			content[item.Digest] = content[item.Digest] || item.Kind == fsm.ItemContent
			layers[item.Layer] = layers[item.Layer] || (item.Kind == fsm.ItemHold && !dormant[item.Layer])
		}
	}
	all, err := r.versions.Changes(r.state, env.Name, "", digest)
	layers[fsm.AllLayers] = layers[fsm.AllLayers] || err != nil
	for _, layer := range all {
		layers[layer.Name] = layers[layer.Name] || slices.ContainsFunc(layer.Content, func(digest string) bool { return content[digest] })
	}
	return layers
}
