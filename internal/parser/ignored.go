package parser

import (
	"bytes"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// Ignored returns Parsed.Ignored for dialects.PrivateLayers. It builds no model unless a file has a key that may matter.
func (c *Cache) Ignored(environment string, files []File, data []model.DataFile) model.Problem {
	p := newParser(c, dialects.PrivateLayers, environment)
	p.index(files)
	for _, path := range p.paths() { // other files are read only if one of these has the key include
		if root, _, ok := p.open(path); ok && root.doc.hasKey(mayNeedAccessDialect) {
			return c.Parse(dialects.PrivateLayers, environment, files, data).Ignored
		}
	}
	return model.Problem{}
}

// mayNeedAccessDialect is true for the keys for which dialects.PrivateLayers calls mustAccessDialect.
func mayNeedAccessDialect(key []byte) bool {
	return bytes.EqualFold(key, []byte("access")) || bytes.EqualFold(key, []byte("filter")) || bytes.EqualFold(key, []byte("include"))
}

// hasKey reports whether an object at any depth has a key that matches.
func (d *document) hasKey(matches func(key []byte) bool) bool {
	for at := range int32(len(d.nodes)) {
		if d.nodes[at].kind != kindObject {
			continue
		}
		for i := at + 1; i < d.nodes[at].next; i = d.nodes[i+1].next {
			if matches(d.text(i)) {
				return true
			}
		}
	}
	return false
}
