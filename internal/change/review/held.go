package review

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxHeldReasons limits the reasons that name refusals. The last one stands for all older refusals.
const maxHeldReasons = 5

// Refusal is a refused version with all its items, as it bears on one deployment.
type Refusal struct {
	*fsm.RefusedVersion
	// Upstream means that it is of an environment before the deployment's.
	Upstream bool
	// Dormant has the layers whose holds do not reach the deployment.
	Dormant map[string]bool
	// MayBeReplaced means that the policy of its environment has `afterRollback: auto`.
	MayBeReplaced bool
}

// held applies I39. It adds one reason for each refusal that a deployment meets, the newest first.
func held(r *draft) {
	conflicts := r.conflicts()
	var details []string
	for _, c := range conflicts {
		details = append(details, c.details...)
	}
	r.review.Context = append(r.review.Context, contextKeys(layerPrefix, details)...)
	named := conflicts
	if len(conflicts) > maxHeldReasons {
		named = conflicts[:maxHeldReasons-1]
	}
	for _, c := range named {
		r.askExplicitly(fsm.ReasonHeld, heldPrefix+c.refusal.ID, c.sentence())
	}
	if older := conflicts[len(named):]; len(older) > 0 {
		var ids, layers []string
		for _, c := range older {
			ids = append(ids, c.refusal.ID)
			layers = slices.Concat(layers, c.refused, c.onHold)
		}
		message := fmt.Sprintf("%d older refusals concern %s too", len(older), planning.ListNames(sortedSet(layers)))
		r.askExplicitly(fsm.ReasonHeld, heldPrefix+shortDigest(ids), message)
	}
}

// conflict is what one refusal has against a deployment.
type conflict struct {
	refusal Refusal
	// refused are the deployment's layers that bring refused content, and onHold those that a hold covers.
	refused, onHold []string
	// details identify each of these facts.
	details []string
}

// conflicts returns one conflict for each refusal that has anything against the changes, the newest first.
func (f Facts) conflicts() (conflicts []*conflict) {
	changes := indexChanges(f.Changes)
	byID := map[string]*conflict{}
	for _, refusal := range f.Refusals {
		c := cmp.Or(byID[refusal.ID], &conflict{refusal: refusal})
		if f.ChangesUnknown {
			c.addHold(fsm.AllLayers)
		} else {
			changes.meet(refusal, c)
		}
		if len(c.details) > 0 && byID[refusal.ID] == nil {
			byID[refusal.ID] = c
			conflicts = append(conflicts, c)
		}
	}
	slices.SortStableFunc(conflicts, func(a, b *conflict) int { return cmp.Compare(b.refusal.Since, a.refusal.Since) })
	return conflicts
}

func (c *conflict) addHold(layer string) {
	c.onHold = append(c.onHold, layer)
	c.details = append(c.details, shortDigest(c.refusal.ID, fsm.ItemHold, layer))
}

func (c *conflict) addContent(layer, digest string) {
	c.refused = append(c.refused, layer)
	c.details = append(c.details, shortDigest(c.refusal.ID, fsm.ItemContent, digest))
}

// sentence says what was refused, by whom and why.
func (c *conflict) sentence() string {
	where := ""
	if c.refusal.Upstream {
		where = " in " + c.refusal.Environment
	}
	refused := sortedSet(c.refused)
	onHold := slices.DeleteFunc(sortedSet(c.onHold), func(layer string) bool {
		_, named := slices.BinarySearch(refused, layer)
		return named
	})
	var clauses []string
	if len(refused) > 0 {
		clauses = append(clauses, planning.ListNames(refused)+" would get content that was refused"+where)
	}
	switch {
	case slices.Contains(onHold, fsm.AllLayers):
		clauses = append(clauses, "any layer may be on hold"+where+" (a version is unreadable)")
	case len(onHold) == 1:
		clauses = append(clauses, onHold[0]+" is on hold"+where)
	case len(onHold) > 1:
		clauses = append(clauses, planning.ListNames(onHold)+" are on hold"+where)
	}
	r := c.refusal
	return strings.Join(clauses, ", and ") + ", because " + fsm.DescribeRefusal(r.DeploymentID, r.Reason, r.Actor, r.Message)
}

func sortedSet(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// changeIndex finds the changes of a deployment that the items of refusals name.
type changeIndex struct {
	byName map[string]planning.Change
	// byContent has the layer that brings a digest, and byNewSource the layers that begin to read a source.
	byContent   map[string]string
	byNewSource map[string][]string
}

func indexChanges(changes []planning.Change) changeIndex {
	index := changeIndex{byName: map[string]planning.Change{}, byContent: map[string]string{}, byNewSource: map[string][]string{}}
	for _, change := range changes {
		index.byName[change.Name] = change
		for _, digest := range change.Content {
			index.byContent[digest] = change.Name
		}
		for _, source := range change.Sources {
			if change.NewSources {
				index.byNewSource[source] = append(index.byNewSource[source], change.Name)
			}
		}
	}
	return index
}

// meet adds to a conflict what one refused version has against the changes.
func (x changeIndex) meet(r Refusal, c *conflict) {
	replaced := x.replacedLayers(r)
	seen := map[string]bool{} // many layers can share many sources
	for _, item := range r.Items {
		_, changed := x.byName[item.Layer]
		switch {
		case item.Kind == fsm.ItemContent:
			if layer, brought := x.byContent[item.Digest]; brought {
				c.addContent(layer, item.Digest)
			}
		case r.Dormant[item.Layer] || replaced[item.Layer]:
		case item.Kind == fsm.ItemHold && (changed || item.Layer == fsm.AllLayers):
			c.addHold(item.Layer)
		case item.Kind == fsm.ItemSource && !seen[item.Digest]: // the layer may have a new name
			seen[item.Digest] = true
			for _, layer := range x.byNewSource[item.Digest] {
				c.addHold(layer)
			}
		}
	}
}

// replacedLayers returns the layers whose holds `afterRollback: auto` waives: the rollback undid only data files, and the
// changes replace each of them.
func (x changeIndex) replacedLayers(r Refusal) map[string]bool {
	replaced := map[string]bool{}
	paths := map[fsm.RefusedItem]bool{}
	for _, item := range r.Items {
		if item.Kind != fsm.ItemReplaceable || !r.MayBeReplaced {
			continue
		}
		if _, seen := replaced[item.Layer]; !seen {
			change := x.byName[item.Layer]
			replaced[item.Layer] = len(change.NewFiles) > 0
			for _, path := range change.Replaced {
				paths[fsm.RefusedItem{Kind: item.Kind, Layer: item.Layer, Digest: path}] = true
			}
		}
		if item.Digest != "" && !paths[item] {
			replaced[item.Layer] = false
		}
	}
	return replaced
}

// maxEndsBytes limits the ends in one command. What does not fit stays refused.
const maxEndsBytes = 128 << 10

// Ends returns what a deployment ends of its own environment's refusals if it completes: the holds of the layers that it
// changes, and the content that it brings. It can begin only with approvals for exactly that.
func Ends(facts Facts) (ends []*pb.RefusalEndValue) {
	changes := indexChanges(facts.Changes)
	size := 0
	for _, r := range facts.Refusals {
		if r.Upstream {
			continue
		}
		end := &pb.RefusalEndValue{Id: r.ID, Digest: r.Digest}
		for i, item := range r.Items {
			if changes.ends(item) {
				end.Items = append(end.Items, make([]byte, i/8+1-len(end.GetItems()))...)
				end.Items[i/8] |= 1 << (i % 8)
			}
		}
		if len(end.GetItems()) > 0 && size+proto.Size(end) <= maxEndsBytes {
			size += proto.Size(end)
			ends = append(ends, end)
		}
	}
	return ends
}

func (x changeIndex) ends(item fsm.RefusedItem) bool {
	if item.Kind == fsm.ItemContent {
		_, brought := x.byContent[item.Digest]
		return brought
	}
	_, changed := x.byName[item.Layer]
	return changed
}
