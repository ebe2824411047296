package incidents

import (
	"crypto/sha256"
	"fmt"
	"slices"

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
	data   part = iota // the data file of layer a
	title              // the title of layer b
	access             // layer b is private unless this is 0
	readme             // a file that no layer reads
	partCount
)

// layerOf names the layer to which each part belongs that readers can see.
var layerOf = []string{data: "a", title: "b", access: "b"}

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

// looksLike reports whether readers cannot tell two versions apart.
func (v version) looksLike(other version) bool { return v.with(readme, other) == other }

func (v version) String() string {
	name := fmt.Sprintf("v%d%s", v.revisions[data], v.flaw)
	for p, label := range []string{title: "title", access: "private", readme: "readme"} {
		if label != "" && v.revisions[p] != 0 {
			name += fmt.Sprintf("+%s%d", label, v.revisions[p])
		}
	}
	return name
}

func (v version) files(environment string) []gitsync.File {
	audience := ""
	if v.private() {
		audience = `,"access":"private"`
	}
	metadata := fmt.Sprintf(`{"services":[{"id":"s","title":"S","layers":[`+
		`{"id":"a","title":"A","datasource":"a","geometryType":"Point","srid":4326},`+
		`{"id":"b","title":"B%d","datasource":"b","geometryType":"Point","srid":4326%s}]}]}`, v.revisions[title], audience)
	if v.flaw == invalid {
		metadata += "}"
	}
	const sources = `{"datasources":[{"id":"a","type":"GeoJSON","path":"data/a.geojson"},` +
		`{"id":"b","type":"GeoJSON","connectionString":"b.geojson"}]}`
	features := fmt.Appendf(nil, `{"type":"FeatureCollection","name":"%d","features":[]}`, v.revisions[data])
	folder := "environments/" + environment
	return []gitsync.File{
		{Path: folder + "/README.md", Content: fmt.Append(nil, v.revisions[readme])},
		{Path: folder + "/data/a.geojson", Content: features, SHA256: fmt.Sprintf("%x", sha256.Sum256(features)), Size: int64(len(features))},
		{Path: folder + "/datasources.json", Content: []byte(sources)},
		{Path: folder + "/metadata.json", Content: []byte(metadata)},
	}
}

// set is a small set. A copy of it is independent.
type set[T comparable] []T

func (s *set[T]) has(member T) bool { return slices.Contains(*s, member) }
func (s *set[T]) add(members ...T)  { *s = append(slices.Clip(*s), members...) }
func (s *set[T]) remove(member T)   { s.removeFunc(func(other T) bool { return other == member }) }

func (s *set[T]) removeFunc(selected func(T) bool) {
	*s = slices.DeleteFunc(slices.Clone(*s), selected)
}
