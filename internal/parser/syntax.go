package parser

import "slices"

// syntax is the part of a document that depends neither on its name nor on other files. It is immutable. It does not
// refer to the file's bytes, which would keep their whole version in memory.
type syntax struct {
	// strict is the content as strict JSON, or nil if the file is that already.
	strict []byte
	// relaxedAt is the offset of the first comment or trailing comma, or -1.
	relaxedAt int
	// These are as in a document.
	marks      []mark
	nodes      []node
	duplicates []int32

	yamlErr *yamlError
	jsonErr *syntaxError
}

// parseSyntax parses valid UTF-8 as YAML or JSON. lenient allows comments and trailing commas in JSON.
func parseSyntax(content []byte, yaml, lenient bool) *syntax {
	s := &syntax{relaxedAt: -1}
	if yaml {
		s.strict, s.marks, s.yamlErr = convertYAML(content)
		if s.yamlErr != nil {
			return s
		}
		content = s.strict
	}
	scanned, err := scan(content, lenient)
	if err != nil && lenient && !yaml {
		content, s.relaxedAt = relax(content)
		if s.relaxedAt >= 0 {
			s.strict = content
			scanned, err = scan(content, lenient)
		}
	}
	if err != nil {
		s.jsonErr = err
		return s
	}
	s.nodes = scanned.nodes
	s.duplicates = scanned.duplicates
	slices.Sort(s.duplicates)
	return s
}

// size estimates the memory of the syntax in a cache, in bytes.
func (s *syntax) size() int {
	const (
		entryBytes = 320
		markBytes  = 12
		nodeBytes  = 16
		keyBytes   = 4
	)
	size := entryBytes + cap(s.strict) + markBytes*cap(s.marks) + nodeBytes*cap(s.nodes) + keyBytes*cap(s.duplicates)
	if s.yamlErr != nil {
		size += len(s.yamlErr.message)
	}
	return size
}
