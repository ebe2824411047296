package plans

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
	"github.com/honua-io/honua-gitops/internal/syntax/connstring"
)

// rehosted are the public layers of a rollback's target that are public now, and differ only in their database hosts.
// The zero value has none.
type rehosted struct {
	grants  map[string]exposure.Grant // by layer id
	version *exposure.Version
}

// rehostedLayers finds them. Either model may be nil.
func rehostedLayers(active, target *model.Model) rehosted {
	activeGrants := active.Grants()
	current := byID(activeGrants, func(g *exposure.Grant) string { return g.Layer })
	activeDatabases := layerDatabases(active)
	targetDatabases := layerDatabases(target)
	found := rehosted{grants: map[string]exposure.Grant{}}
	var grants []exposure.Grant
	for _, g := range target.Grants() {
		id := model.Fold(g.Layer)
		if targetDatabases[id] == "" || targetDatabases[id] != activeDatabases[id] {
			continue
		}
		now := current[id]
		sameExtract := g.Sources[0].Table == now.Sources[0].Table && slices.Equal(g.Columns, now.Columns) && slices.Equal(g.Rows, now.Rows)
		otherHosts := g.Sources[0].Location != now.Sources[0].Location
		if !g.IsPublic() || !now.IsPublic() || !sameExtract || !otherHosts {
			continue
		}
		// If a private layer shows the same from the earlier hosts, the public one was moved away from that data.
		if len(exposure.Exposed(activeGrants, []exposure.Grant{g})) == 0 {
			found.grants[g.Layer] = g
			grants = append(grants, g)
		}
	}
	found.version = exposure.NewVersion(grants)
	return found
}

// layerDatabases maps the case-folded id of each PostgreSQL layer to a digest of its connection string. The digest omits
// the hosts, so it stays the same when a database moves to another server. m may be nil.
func layerDatabases(m *model.Model) map[string]string {
	m = model.OrEmpty(m)
	sources := model.SourcesByID(m)
	databases := map[string]string{}
	for layer := range m.Layers() {
		if source := sources[model.Fold(layer.DataSource)]; source != nil && source.Type == model.TypePostgreSQL {
			databases[model.Fold(layer.ID)] = connstring.DigestWithoutHosts(source.ConnectionString)
		}
	}
	return databases
}

func (h rehosted) has(layer string) bool {
	_, found := h.grants[layer]
	return found
}

// exempt returns the restriction with an exception for each of the layers that it would hide.
func (h rehosted) exempt(r exposure.Restriction) exposure.Restriction {
	if len(h.grants) == 0 {
		return r
	}
	for _, layer := range slices.Compact(slices.Sorted(slices.Values(h.version.Violations(&r)))) {
		g := h.grants[layer]
		r.Public = append(slices.Clip(r.Public), exposure.Extract{Source: g.Sources[0], Columns: g.Columns, Rows: g.Rows})
	}
	return r
}
