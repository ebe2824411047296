package incidents

import (
	"crypto/sha256"
	"fmt"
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
	for p, label := range []string{title: "title", access: "private", sibling: "sibling", name: "name", feed: "feed", extra: "extra", readme: "readme"} {
		if label != "" && v.revisions[p] != 0 {
			text += fmt.Sprintf("+%s%d", label, v.revisions[p])
		}
	}
	return text
}

func (v version) files(environment string) []gitsync.File {
	audience := ""
	if v.private() {
		audience = `,"access":"private"`
	}
	id := strings.TrimSuffix(fmt.Sprintf("a-%d", v.revisions[name]), "-0")
	var extraLayer, extraSource string
	if v.revisions[extra] != 0 {
		extraLayer = `{"id":"n","title":"N","datasource":"n","geometryType":"Point","srid":4326},`
		extraSource = `{"id":"n","type":"GeoJSON","path":"data/n.geojson"},`
	}
	metadata := fmt.Sprintf(`{"services":[{"id":"s","title":"S","layers":[`+extraLayer+
		`{"id":%q,"title":"A","datasource":"a","geometryType":"Point","srid":4326},`+
		`{"id":"f","title":"F","datasource":"f","geometryType":"Point","srid":4326},`+
		`{"id":"b","title":"B%d","datasource":"b","geometryType":"Point","srid":4326%s}]}]}`, id, v.revisions[title], audience)
	if v.flaw == invalid {
		metadata += "}"
	}
	sources := `{"datasources":[` + extraSource + `{"id":"a","type":"GeoJSON","path":"data/a/*.geojson"},` +
		`{"id":"f","type":"GeoJSON","path":"data/f.geojson"},{"id":"b","type":"GeoJSON","connectionString":"b.geojson"}]}`
	dataFile := func(path string, p part) gitsync.File {
		features := fmt.Appendf(nil, `{"type":"FeatureCollection","name":"%s %d","features":[]}`, path, v.revisions[p])
		return gitsync.File{
			Path: "environments/common/data/" + path, Content: features, SHA256: fmt.Sprintf("%x", sha256.Sum256(features)), Size: int64(len(features)),
		}
	}
	folder := "environments/" + environment
	files := []gitsync.File{
		dataFile("a/north.geojson", data), dataFile("a/south.geojson", sibling), dataFile("f.geojson", feed),
		{Path: folder + "/README.md", Content: fmt.Append(nil, v.revisions[readme])},
		{Path: folder + "/datasources.json", Content: []byte(sources)},
		{Path: folder + "/metadata.json", Content: []byte(metadata)},
	}
	if v.revisions[extra] != 0 {
		files = slices.Insert(files, 3, dataFile("n.geojson", extra))
	}
	return files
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
