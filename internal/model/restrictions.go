package model

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"iter"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// A restriction is a line of three words, such as "layer wells staff": a kind, a name, and the service whose readers may
// read it. Kind and name are its key. Restrictions are stored and are part of digests, so their form never changes.
const (
	keyEnvironment = "environment *"
	keyDefault     = "default *"
	keyService     = "service "
	KeyLayer       = "layer "
	keyFile        = "file "    // by its path
	KeyContent     = "content " // a file by its hash, because it may be renamed
	keyTable       = "table "   // by its name alone, because many connection strings lead to one database
	keyDataset     = "dataset " // one table of one file or connection
	// KeyGrant starts a restriction that keeps certain rows and columns private. The prefix is followed by an encoded
	// exposure.Restriction. Versions deployed by 0.5.0 or later (dialects.RowRestrictions) use KeyGrant instead of
	// keyFile, KeyContent, keyTable and keyDataset, which can only keep a whole file or table private.
	KeyGrant = "grant "
)

// PrivateEnvironment is the restriction that keeps every layer of an environment private.
const PrivateEnvironment = keyEnvironment + " "

// PrivateByDefault is the restriction that keeps every layer private unless the version sets Ogc.Access. Nodes add it when
// they serve, and the state never stores it.
const PrivateByDefault = keyDefault + " "

// PrivateLayer returns the restriction that keeps one layer private, for the readers of its own service.
func PrivateLayer(layerID string) string { return KeyLayer + Fold(layerID) + " " }

// Withheld returns the restriction with which a lagging node serves a layer to nobody. It is never stored.
func Withheld(layerID string) string { return "withheld " + Fold(layerID) + " " }

// Restrictions is RestrictionsIn for dialects.PrivateLayers.
func (m *Model) Restrictions() []string { return m.RestrictionsIn(dialects.PrivateLayers) }

// RestrictionsIn returns what the model serves only privately, sorted, in the form that a dialect stores: the environment,
// services and layers, and their data. Before dialects.RowRestrictions that is the files and tables that no public layer reads.
func (m *Model) RestrictionsIn(dialect Dialect) []string {
	return m.RestrictionsWith(pinned.Current, dialect)
}

// RestrictionsWith is RestrictionsIn as a release with other Unicode tables computed it.
func (m *Model) RestrictionsWith(tables pinned.Tables, dialect Dialect) []string {
	var entries []string
	if m.Settings.Ogc.Private {
		entries = append(entries, PrivateEnvironment)
	}
	for i := range m.Services {
		if s := &m.Services[i]; s.Private {
			entries = append(entries, keyService+Fold(s.ID)+" ")
		}
	}
	switch {
	case m.FirstPrivateLayer() == nil:
	case dialect >= dialects.RowRestrictions:
		entries = append(entries, m.layerAndGrantEntries(tables)...)
	default:
		entries = append(entries, m.layerAndSourceEntries(tables)...)
	}
	slices.Sort(entries)
	return slices.Compact(entries)
}

func (m *Model) layerAndGrantEntries(tables pinned.Tables) (entries []string) {
	for layer := range m.Layers() {
		if layer.Private {
			entries = append(entries, KeyLayer+Fold(layer.ID)+" "+Fold(layer.Service))
		}
	}
	for _, r := range exposure.Restrict(m.storedGrants(tables)) {
		entries = append(entries, GrantEntry(&r))
	}
	return entries
}

func (m *Model) layerAndSourceEntries(tables pinned.Tables) (entries []string) {
	public := m.keysOf(func(l *Layer) bool { return !l.Private })
	for layer, keys := range m.layerKeys(tables) {
		for _, key := range keys {
			if !public[key] {
				entries = append(entries, key+" "+Fold(layer.Service))
			}
		}
	}
	return entries
}

// Restricted returns the model as an environment with restrictions serves it: the layers that they keep private are private.
// A plan that begins with it knows all restrictions. The model may be nil.
func (m *Model) Restricted(restrictions []string) *Model {
	if len(restrictions) == 0 {
		return m
	}
	kept := m.KeptPrivate(restrictions)
	restricted := OrEmpty(m).MapLayers(func(l *Layer) {
		_, found := kept[l.ID]
		l.Private = l.Private || found
	})
	restricted.InForce = restrictions
	restricted.KeptFor = kept
	return restricted
}

// FirstPrivateLayer returns a private layer, or nil if all are public.
func (m *Model) FirstPrivateLayer() *Layer {
	for layer := range m.Layers() {
		if layer.Private {
			return layer
		}
	}
	return nil
}

// WithoutAuth returns the error of the model on nodes at which nobody can sign in, or nothing.
func (m *Model) WithoutAuth() []Problem {
	layer := m.FirstPrivateLayer()
	if layer == nil {
		return nil
	}
	return []Problem{{
		Position: layer.Pos, Code: CodeUnsupported,
		Message: "layer " + layer.ID + " is private, and nobody could sign in to read it: configure Auth in the settings of every node",
	}}
}

// Lifts returns a function that reports whether a deployment of the model lifts a restriction; its own come into force
// afterwards. Those of layers, files and tables that it lacks stay, because removing a layer does not say that a rollback
// may publish it.
func (m *Model) Lifts() func(restriction string) bool {
	used := m.keysOf(func(*Layer) bool { return true })
	version := exposure.NewVersion(m.StoredGrants())
	return func(restriction string) bool {
		if r, isGrant, err := ParseGrantEntry(restriction); isGrant {
			return err != nil || len(version.Violations(&r)) > 0
		}
		key, _ := splitRestriction(restriction)
		return used[key] || key == keyEnvironment || strings.HasPrefix(key, keyService) || strings.HasPrefix(key, KeyContent)
	}
}

// KeptPrivate returns the layers that the model calls public and restrictions keep private: by id, each with the service
// whose readers may read it.
func (m *Model) KeptPrivate(restrictions []string) map[string]string {
	if m == nil || len(restrictions) == 0 {
		return nil
	}
	services := IndexRestrictions(restrictions)
	kept, unreadable := m.violations(restrictions)
	_, privateByDefault := services[keyDefault]
	if unreadable || (privateByDefault && !m.Settings.HasAccess()) {
		services[keyEnvironment] = ""
	}
	for layer, keys := range m.LayerKeys() {
		if layer.Private {
			continue
		}
		for _, key := range append(keys, keyService+Fold(layer.Service), keyEnvironment) {
			if service, found := services[key]; found {
				kept[layer.ID] = cmp.Or(service, layer.Service)
				break
			}
		}
	}
	return kept
}

// IsPrivateUnder reports whether the model is private as a whole, by its own settings or by some restrictions.
func (m *Model) IsPrivateUnder(restrictions []string) bool {
	byDefault := !m.Settings.HasAccess() && slices.Contains(restrictions, PrivateByDefault)
	return m.Settings.Ogc.Private || byDefault || slices.Contains(restrictions, PrivateEnvironment)
}

// violations returns the public layers that show restricted rows or columns, each with the restriction's service, and
// reports whether such a restriction cannot be read.
func (m *Model) violations(restrictions []string) (layers map[string]string, unreadable bool) {
	layers = map[string]string{}
	version := sync.OnceValue(func() *exposure.Version { return exposure.NewVersion(m.Grants()) })
	for _, entry := range restrictions {
		r, isGrant, err := ParseGrantEntry(entry)
		unreadable = unreadable || err != nil
		if !isGrant || err != nil {
			continue
		}
		for _, id := range version().Violations(&r) {
			layers[id] = r.Audience
		}
	}
	return layers, unreadable
}

func splitRestriction(restriction string) (key, service string) {
	i := strings.LastIndexByte(restriction, ' ')
	return restriction[:max(i, 0)], restriction[i+1:]
}

// IndexRestrictions turns restrictions (records of which data must stay private) into a map. For example, "layer wells
// staff" says that only readers of the service staff may read the layer wells. It becomes the key "layer wells" with the
// value "staff".
func IndexRestrictions(restrictions []string) map[string]string {
	services := make(map[string]string, len(restrictions))
	for _, restriction := range restrictions {
		key, service := splitRestriction(restriction)
		services[key] = cmp.Or(service, services[key])
	}
	return services
}

// keysOf returns the keys of some layers.
func (m *Model) keysOf(selected func(*Layer) bool) map[string]bool {
	all := map[string]bool{}
	for layer, keys := range m.LayerKeys() {
		for _, key := range keys {
			all[key] = all[key] || selected(layer)
		}
	}
	return all
}

// LayerKeys yields each layer, and the keys to look up in the result of IndexRestrictions to see whether the layer must
// stay private. The first key names the layer, as in "layer wells". The others name the files or the table that it
// reads, as any release has stored them.
func (m *Model) LayerKeys() iter.Seq2[*Layer, []string] {
	return func(yield func(*Layer, []string) bool) {
		for layer, keys := range m.layerKeys(pinned.Current) {
			if pinned.Differs(layer.Table) {
				if source := SourcesByID(m)[Fold(layer.DataSource)]; source != nil {
					keys = append(keys, source.dataKeys(pinned.Unicode15, layer.Table)...)
				}
			}
			if !yield(layer, keys) {
				return
			}
		}
	}
}

func (m *Model) layerKeys(tables pinned.Tables) iter.Seq2[*Layer, []string] {
	return func(yield func(*Layer, []string) bool) {
		sources := SourcesByID(m)
		for layer := range m.Layers() {
			keys := []string{KeyLayer + Fold(layer.ID)}
			if source := sources[Fold(layer.DataSource)]; source != nil {
				keys = append(keys, source.dataKeys(tables, layer.Table)...)
			}
			if !yield(layer, keys) {
				return
			}
		}
	}
}

// dataKeys returns the keys of what a layer reads from a data source, as dialects.PrivateLayers stores them. They follow the spelling
// of the source, and must stay so: other keys would make layers private that were activated as public.
func (s *DataSource) dataKeys(tables pinned.Tables, table string) (keys []string) {
	table = url.PathEscape(strings.TrimPrefix(tables.Lower(strings.ReplaceAll(table, `"`, "")), "public."))
	if s.Type == TypeGeoJSON || s.Type == TypeCSV || s.Type == fileformat.JSON {
		table = ""
	}
	dataset := func(place string) string {
		return fmt.Sprintf("%s%.8x/%s", keyDataset, sha256.Sum256([]byte(place)), table)
	}
	if s.Type == TypePostgreSQL {
		return []string{dataset(s.ConnectionString), keyTable + table}
	}
	if s.ConnectionString != "" {
		name := path.Clean(s.ConnectionString)
		return []string{dataset(name), keyFile + url.PathEscape(name)}
	}
	for _, file := range s.Files {
		// These sidecars are often equal for unrelated layers.
		if !slices.Contains([]string{".prj", ".cpg", ".shx", ".csvt"}, Fold(path.Ext(file.Path))) {
			keys = append(keys, dataset(file.Path), keyFile+url.PathEscape(file.Path), KeyContent+file.SHA256+"/"+table)
		}
	}
	return keys
}

// GrantEntry encodes r, which keeps certain rows and columns private, as the string that the replicated state stores.
func GrantEntry(r *exposure.Restriction) string { return KeyGrant + r.String() + " " + r.Audience }

// ParseGrantEntry decodes an entry that GrantEntry returned. isGrant is false if the restriction is of any other kind.
func ParseGrantEntry(restriction string) (r exposure.Restriction, isGrant bool, err error) {
	key, service := splitRestriction(restriction)
	text, isGrant := strings.CutPrefix(key, KeyGrant)
	if isGrant {
		r, err = exposure.ParseRestriction(text, service)
	}
	return r, isGrant, err
}
