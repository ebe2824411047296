package index

import "sort"

// Origin is where a feature comes from.
type Origin struct {
	// File is empty if the index was built from a single file.
	File string
	// Line is the line of a text file on which the feature begins, or 0. Record counts the features of its file from 1.
	Line, Record int
}

// Origin returns where a feature comes from.
func (x *Index) Origin(feature int) Origin {
	return x.meta.origin(feature, int(x.entry(feature).line))
}

func (m *metadata) origin(feature, line int) Origin {
	o := Origin{Line: line, Record: feature + 1}
	if after := sort.Search(len(m.Files), func(i int) bool { return m.Files[i].First > feature }); after > 0 {
		o.File, o.Record = m.Files[after-1].Path, o.Record-m.Files[after-1].First
	}
	return o
}
