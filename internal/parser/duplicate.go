package parser

import (
	"bytes"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
)

// findDuplicates records the keys of the object that repeat an earlier one.
func (s *scanner) findDuplicates(object int32) {
	var buffer [smallObject]int32
	keys := buffer[:0]
	var seen map[string]bool
	doc := document{content: s.content, nodes: s.nodes}
	for i := object + 1; i < s.nodes[object].next; i = s.nodes[i+1].next {
		key := doc.text(i)
		if seen == nil && len(keys) == smallObject {
			seen = make(map[string]bool, 4*smallObject)
			for _, earlier := range keys {
				seen[string(doc.text(earlier))] = true
			}
		}
		if seen != nil {
			if seen[string(key)] {
				s.duplicates = append(s.duplicates, i)
			}
			seen[string(key)] = true
			continue
		}
		if slices.ContainsFunc(keys, func(earlier int32) bool { return bytes.Equal(doc.text(earlier), key) }) {
			s.duplicates = append(s.duplicates, i)
		}
		keys = append(keys, i)
	}
}

// reportDuplicates reports each duplicate with its path. It walks the document only if there are any.
func (d *document) reportDuplicates() {
	if len(d.duplicates) == 0 {
		return
	}
	d.reportDuplicatesIn(d.root())
}

func (d *document) reportDuplicatesIn(v value) {
	switch v.kind() {
	case kindArray:
		for element := range v.elements() {
			d.reportDuplicatesIn(element)
		}
	case kindObject:
		for _, member := range v.members() {
			if _, found := slices.BinarySearch(d.duplicates, member.key()); found {
				member.failAt(d.nodes[member.key()].start, model.CodeDuplicateKey, "the property is given twice")
			}
			d.reportDuplicatesIn(member)
		}
	}
}
