package incidents

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/gitsync"
)

// flaw says what is wrong with a version, apart from its data.
type flaw string

const (
	invalid  flaw = "invalid"  // it cannot be parsed
	rejected flaw = "rejected" // the nodes cannot stage it
	failing  flaw = "failing"  // it fails its verification
)

// part is a piece of a version that a commit can change independently of the others.
type part int

const (
	data    part = iota // the first data file of layer a
	title               // the title of layer b
	access              // layer b is private unless this is 0
	sibling             // the second data file of layer a
	name                // the id of layer a has this number, unless it is 0
	feed                // the data file of layer f
	extra               // the data file of layer n, which does not exist while this is 0
	readme              // a file that no layer reads
	moved               // the id of layer n and the name of its file have this number, unless it is 0
	own                 // the description of layer b, which it has only before production
	wide                // the files that many layers share, which do not exist while this is 0
	partCount
)

// layerOf names the layer to which each part belongs that readers can see.
var layerOf = []string{data: "a", title: "b", access: "b", sibling: "a", name: "a", feed: "f", extra: "n"}

// partRevision is one revision of a part.
type partRevision struct {
	part     part
	revision int
}

// version is one set of files. A flaw comes and goes with the data.
type version struct {
	revisions [partCount]int
	flaw      flaw
}

func (v version) revisionOf(p part) partRevision { return partRevision{p, v.revisions[p]} }
func (v version) private() bool                  { return v.revisions[access] != 0 }

// with returns the version with one part of another.
func (v version) with(p part, other version) version {
	v.revisions[p] = other.revisions[p]
	if p == data {
		v.flaw = other.flaw
	}
	return v
}

// changes returns the revisions that readers would get instead of those of another version.
func (v version) changes(other version) (revisions []partRevision) {
	for p := range part(len(layerOf)) {
		if v.revisionOf(p) != other.revisionOf(p) {
			revisions = append(revisions, v.revisionOf(p))
		}
	}
	return revisions
}

// touches reports whether a version differs from another in the layer of a revision.
func (v version) touches(other version, r partRevision) bool {
	return slices.ContainsFunc(v.changes(other), func(changed partRevision) bool { return layerOf[changed.part] == layerOf[r.part] })
}

// looksLike reports whether readers cannot tell two versions apart.
func (v version) looksLike(other version) bool { return v.with(readme, other) == other }

func (v version) String() string {
	text := fmt.Sprintf("v%d%s", v.revisions[data], v.flaw)
	for p, label := range []string{
		title: "title", access: "private", sibling: "sibling", name: "name", feed: "feed", extra: "extra", readme: "readme",
		moved: "moved", own: "own", wide: "wide",
	} {
		if label != "" && v.revisions[p] != 0 {
			text += fmt.Sprintf("+%s%d", label, v.revisions[p])
		}
	}
	return text
}

// wideLayers read wideFiles each. That is more than one command can list, and more than format 13 keeps of a layer.
const (
	wideLayers = 40
	wideFiles  = 65
)

// layer is one layer of a version, as its files describe it.
type layer struct {
	id, source string
	// fields are the JSON of its definition, apart from those two.
	fields string
	// pattern names its data files, and files has their content by path.
	pattern string
	files   map[string]string
}

// layers returns the layers that a version has in an environment, by id.
func (v version) layers(environment string) map[string]layer {
	numbered := func(id string, p part) string {
		return strings.TrimSuffix(fmt.Sprintf("%s-%d", id, v.revisions[p]), "-0")
	}
	content := func(label string, p part) string { return fmt.Sprintf("%s %d", label, v.revisions[p]) }
	b := layer{id: "b", source: "b", fields: fmt.Sprintf(`"title":"B%d"`, v.revisions[title])}
	if v.private() {
		b.fields += `,"access":"private"`
	}
	if v.revisions[own] != 0 && environment != production {
		b.fields += fmt.Sprintf(`,"description":"draft %d"`, v.revisions[own])
	}
	all := []layer{
		{numbered("a", name), "a", `"title":"A"`, "a/*.geojson", map[string]string{
			"a/north.geojson": content("north", data), "a/south.geojson": content("south", sibling),
		}},
		b,
		{"f", "f", `"title":"F"`, "f.geojson", map[string]string{"f.geojson": content("feed", feed)}},
	}
	if id := numbered("n", moved); v.revisions[extra] != 0 {
		all = append(all, layer{id, id, fmt.Sprintf(`"title":%q`, id), id + ".geojson", map[string]string{id + ".geojson": content("extra", extra)}})
	}
	if v.revisions[wide] != 0 {
		shared := map[string]string{}
		for number := range wideFiles {
			shared[fmt.Sprintf("w/%d.geojson", number)] = content(fmt.Sprint("wide ", number), wide)
		}
		for number := range wideLayers {
			all = append(all, layer{fmt.Sprint("w", number), "w", `"title":"W"`, "w/*.geojson", shared})
		}
	}
	byID := map[string]layer{}
	for _, l := range all {
		byID[l.id] = l
	}
	return byID
}

func (v version) files(environment string) (files []gitsync.File) {
	layers := v.layers(environment)
	var definitions []string
	sources := map[string]string{}
	contents := map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(layers)) {
		l := layers[id]
		definitions = append(definitions, fmt.Sprintf(`{"id":%q,"datasource":%q,"geometryType":"Point","srid":4326,%s}`, id, l.source, l.fields))
		sources[l.source] = fmt.Sprintf(`{"id":%q,"type":"GeoJSON","path":"data/%s"}`, l.source, l.pattern)
		maps.Copy(contents, l.files)
	}
	sources["b"] = `{"id":"b","type":"GeoJSON","connectionString":"b.geojson"}`
	for _, path := range slices.Sorted(maps.Keys(contents)) {
		features := fmt.Appendf(nil, `{"type":"FeatureCollection","name":%q,"features":[]}`, contents[path])
		files = append(files, gitsync.File{
			Path: "environments/common/data/" + path, Content: features, SHA256: fmt.Sprintf("%x", sha256.Sum256(features)), Size: int64(len(features)),
		})
	}
	metadata := `{"services":[{"id":"s","title":"S","layers":[` + strings.Join(definitions, ",") + `]}]}`
	if v.flaw == invalid {
		metadata += "}"
	}
	folder := "environments/" + environment
	return append(files,
		gitsync.File{Path: folder + "/README.md", Content: fmt.Append(nil, v.revisions[readme])},
		gitsync.File{Path: folder + "/datasources.json", Content: []byte(`{"datasources":[` + strings.Join(slices.Sorted(maps.Values(sources)), ",") + `]}`)},
		gitsync.File{Path: folder + "/metadata.json", Content: []byte(metadata)},
	)
}

// set is a small set. A copy of it is independent.
type set[T comparable] []T

func (s *set[T]) has(member T) bool { return slices.Contains(*s, member) }
func (s *set[T]) add(members ...T)  { *s = append(slices.Clip(*s), members...) }
func (s *set[T]) remove(member T)   { s.removeFunc(func(other T) bool { return other == member }) }

func (s *set[T]) removeFunc(selected func(T) bool) {
	*s = slices.DeleteFunc(slices.Clone(*s), selected)
}

// removeOnce removes one occurrence of each member, so a member that was added twice remains.
func (s *set[T]) removeOnce(members ...T) {
	for _, member := range members {
		if position := slices.Index(*s, member); position >= 0 {
			*s = slices.Concat((*s)[:position], (*s)[position+1:])
		}
	}
}
