package plans

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
)

// maxAddedRestrictions bounds the restrictions that one activation adds beside those of its version, in bytes. They
// travel in one log entry.
const maxAddedRestrictions = 128 << 10

// additions collects restrictions up to maxAddedRestrictions.
type additions struct {
	entries []string
	bytes   int
}

func (a *additions) add(entry string) (fits bool) {
	if a.bytes+len(entry) > maxAddedRestrictions {
		return false
	}
	a.entries = append(a.entries, entry)
	a.bytes += len(entry)
	return true
}

// unstoredRestrictions returns the restrictions on rows and columns of the active model that are not stored, because it
// was deployed before dialects.RowRestrictions. Earlier dialects restrict a source only if no public layer reads it.
func unstoredRestrictions(m *model.Model, stored []string) []exposure.Restriction {
	if m == nil || m.FirstPrivateLayer() == nil {
		return nil
	}
	return slices.DeleteFunc(exposure.Restrict(m.StoredGrants()), func(r exposure.Restriction) bool {
		_, isStored := slices.BinarySearch(stored, model.GrantEntry(&r))
		return isStored || len(r.Public) == 0
	})
}

// DeploymentRestrictions returns how the stored restrictions change when next replaces active, which may be nil. What a
// private layer showed stays restricted after the layer is gone, apart from exactly what next publishes.
func DeploymentRestrictions(stored []string, active, next *model.Model) (lifts func(restriction string) bool, added []string) {
	var changed additions
	version := exposure.NewVersion(next.StoredGrants())
	outdated := map[string]bool{}
	for _, r := range grantRestrictions(stored) {
		entry := model.GrantEntry(&r)
		carried, needed := version.Carry(r)
		outdated[entry] = !needed || (model.GrantEntry(&carried) != entry && changed.add(model.GrantEntry(&carried)))
	}
	for _, r := range unstoredRestrictions(active, stored) {
		if carried, needed := version.Carry(r); needed {
			changed.add(model.GrantEntry(&carried))
		}
	}
	contradicted := next.Lifts()
	return func(restriction string) bool { return outdated[restriction] || contradicted(restriction) }, changed.entries
}

// RollbackRestrictions returns the restrictions that a rollback or a restore adds to the stored ones when target replaces
// active. They keep private each layer with which the public would gain something that a private layer shows. Either model
// may be nil.
func RollbackRestrictions(stored []string, active, target *model.Model) []string {
	_, added := rollbackRestrictions(stored, active, target, rehosted{})
	return added
}

// RollbackRestrictionChanges is RollbackRestrictions, except that a public layer stays public if only the hosts of its
// connection differ. The stored restrictions that would hide it are replaced by added ones, which exempt it.
func RollbackRestrictionChanges(stored []string, active, target *model.Model) (replaced map[string]bool, added []string) {
	return rollbackRestrictions(stored, active, target, rehostedLayers(active.Restricted(stored), target))
}

func rollbackRestrictions(stored []string, active, target *model.Model, moved rehosted) (map[string]bool, []string) {
	var added additions
	replaced := map[string]bool{}
	for _, r := range grantRestrictions(stored) {
		if exempting := moved.exempt(r); len(exempting.Public) > len(r.Public) && added.add(model.GrantEntry(&exempting)) {
			replaced[model.GrantEntry(&r)] = true
		}
	}
	kept := slices.DeleteFunc(slices.Clone(stored), func(entry string) bool { return replaced[entry] })
	before := model.OrEmpty(active).Restricted(stored)
	for found := target != nil; found; {
		found = false
		after := target.Restricted(slices.Concat(kept, added.entries))
		e := newExposureDiff(before, after, nil)
		for layer := range after.Layers() {
			gain := e.gains[layer.ID]
			if layer.Private || gain == nil || gain.Private == nil || moved.has(layer.ID) {
				continue
			}
			if !added.add(model.KeyLayer + model.Fold(layer.ID) + " " + gain.Private.Audience) {
				return nil, []string{model.PrivateEnvironment}
			}
			found = true // it is a private layer now, which others may disclose
		}
	}
	for _, r := range unstoredRestrictions(active, stored) {
		added.add(model.GrantEntry(new(moved.exempt(r))))
	}
	return replaced, added.entries
}

// grantRestrictions returns the restrictions on rows and columns that can be read.
func grantRestrictions(restrictions []string) (list []exposure.Restriction) {
	for _, entry := range restrictions {
		if r, isGrant, err := model.ParseGrantEntry(entry); isGrant && err == nil {
			list = append(list, r)
		}
	}
	return list
}
