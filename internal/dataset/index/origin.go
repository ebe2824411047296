package index

import (
	"cmp"
	"sort"
	"strconv"
	"strings"
)

// MaxNamedRows is how many rows a message names.
const MaxNamedRows = 5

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
		o.File = m.Files[after-1].Path
		o.Record -= m.Files[after-1].First
	}
	return o
}

// DescribeOrigins returns a text such as "lines 12, 17, 40 of data/stops.csv". path names the file of those that have none.
func DescribeOrigins(origins []Origin, path string) string {
	var parts, numbers []string
	for n, origin := range origins {
		numbers = append(numbers, strconv.Itoa(cmp.Or(origin.Line, origin.Record)))
		if n+1 < len(origins) && origins[n+1].File == origin.File {
			continue
		}
		unit := "record"
		if origin.Line > 0 {
			unit = "line"
		}
		if len(numbers) > 1 {
			unit += "s"
		}
		part := unit + " " + strings.Join(numbers, ", ")
		if file := cmp.Or(origin.File, path); file != "" {
			part += " of " + file
		}
		parts = append(parts, part)
		numbers = nil
	}
	return strings.Join(parts, "; ")
}
