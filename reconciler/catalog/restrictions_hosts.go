package catalog

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/exposure"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// rehosted are the public layers of a rollback's target that are public now, and differ only in their database hosts.
// The zero value has none.
type rehosted struct {
	grants  map[string]exposure.Grant // by layer id
	version *exposure.Version
}

// rehostedLayers finds them. Either model may be nil.
func rehostedLayers(active, target *Model) rehosted {
	activeGrants := active.grants()
	current := byID(activeGrants, func(g *exposure.Grant) string { return g.Layer })
	activeDatabases, targetDatabases := active.databases(), target.databases()
	found := rehosted{grants: map[string]exposure.Grant{}}
	var grants []exposure.Grant
	for _, g := range target.grants() {
		id := fold(g.Layer)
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

// databases identifies the database of each PostgreSQL layer regardless of its hosts, by folded layer id. m may be nil.
func (m *Model) databases() map[string]string {
	m = orEmpty(m)
	sources := byID(m.DataSources, sourceID)
	databases := map[string]string{}
	for layer := range m.layers() {
		if source := sources[fold(layer.DataSource)]; source != nil && source.Type == TypePostgreSQL {
			databases[fold(layer.ID)] = connectionDigest(withoutHosts(source.ConnectionString))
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

var (
	// connectionURL matches the scheme with the credentials, the hosts, the database and the parameters.
	connectionURL = lazyregexp.New(`^(postgres(?:ql)?://(?:[^/?]*@)?)[^/?]*([^?]*)\??(.*)$`)
	// semicolonPair and spacePair match one keyword with its value, in Npgsql's and in libpq's style.
	semicolonPair = lazyregexp.New(`(?:"[^"]*"|'[^']*'|[^;])+`)
	spacePair     = lazyregexp.New(`(?:'(?:\\.|[^'\\])*'|\s*=\s*|\S)+`)
)

// withoutHosts removes from a connection string the hosts, their ports, and the keywords that choose among them.
func withoutHosts(connection string) string {
	connection = strings.TrimSpace(connection)
	if m := connectionURL().FindStringSubmatch(connection); m != nil {
		parameters := slices.DeleteFunc(strings.Split(m[3], "&"), selectsHost)
		return m[1] + "host" + m[2] + "?" + strings.Join(parameters, "&")
	}
	pairs := semicolonPair().FindAllString(connection, -1)
	if len(pairs) == 1 {
		pairs = spacePair().FindAllString(connection, -1)
	}
	return strings.Join(slices.DeleteFunc(pairs, selectsHost), ";")
}

func selectsHost(pair string) bool {
	keyword, value, _ := strings.Cut(pair, "=")
	keyword = strings.NewReplacer(" ", "", "_", "").Replace(fold(keyword))
	hostKeywords := []string{"host", "server", "port", "targetsessionattributes", "targetsessionattrs", "loadbalancehosts"}
	return slices.Contains(hostKeywords, keyword) && !strings.Contains(value, "=")
}
