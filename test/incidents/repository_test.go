package incidents

import (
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

// version is one set of files.
type version struct {
	number int
	flaw   flaw
}

func (v version) String() string { return fmt.Sprintf("v%d%s", v.number, v.flaw) }

func (v version) files(environment string) []gitsync.File {
	metadata := fmt.Sprintf(`{"services":[{"id":"s","title":"S","layers":[`+
		`{"id":"a","title":%q,"datasource":"a","geometryType":"Point","srid":4326}]}]}`, v)
	if v.flaw == invalid {
		metadata += "}"
	}
	folder := "environments/" + environment
	return []gitsync.File{
		{Path: folder + "/datasources.json", Content: []byte(`{"datasources":[{"id":"a","type":"GeoJSON","connectionString":"a.geojson"}]}`)},
		{Path: folder + "/metadata.json", Content: []byte(metadata)},
	}
}

type commit struct {
	id      string
	parent  *commit
	version version
}

// finds reports whether the commit or one of its ancestors matches.
func (c *commit) finds(matches func(*commit) bool) bool {
	return c != nil && (matches(c) || c.parent.finds(matches))
}

func (c *commit) contains(id string) bool {
	return c.finds(func(ancestor *commit) bool { return ancestor.id == id })
}

// repository has one branch. A copy of it is independent.
type repository struct {
	commits []*commit
	head    *commit
	// moves counts the changes of the head. It numbers the tags.
	moves int
}

func (r *repository) commit(v version) {
	c := &commit{id: fmt.Sprintf("%07x%033d", 0xa000001+len(r.commits), 0), parent: r.head, version: v}
	r.commits = append(slices.Clip(r.commits), c)
	r.moveTo(c)
}

func (r *repository) moveTo(c *commit) {
	r.head = c
	r.moves++
}

func (r *repository) lookup(id string) *commit {
	return r.commits[slices.IndexFunc(r.commits, func(c *commit) bool { return c.id == id })]
}

func (r *repository) read(request gitsync.Request) (*gitsync.Reading, error) {
	c := r.lookup(request.Commit)
	reading := &gitsync.Reading{
		Commit: gitsync.CommitInfo{SHA: c.id, Author: "author"}, Files: c.version.files(request.Environment),
		Relation: gitsync.Rewritten, ChangedFiles: 1, RelevantFiles: 1,
	}
	switch {
	case request.Deployed == "":
		reading.Relation = gitsync.New
	case request.Deployed == c.id:
		reading.Relation = gitsync.Same
	case c.contains(request.Deployed):
		reading.Relation = gitsync.FastForward
	}
	return reading, nil
}
