package jsonfile

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/locate"
)

// Tables returns the lists in a file that could be its records, by their paths. If there are any, and the options name
// none, it adds the other lists and the members with coordinates as unreadable tables.
func Tables(in reader.Input) (tables []reader.Table, err error) {
	buffer := newBuffer(in.File)
	lists, err := findLists(in, buffer)
	rest := remainder{lists: map[string]bool{}, around: map[string]bool{rootPath: true}}
	for _, l := range lists {
		tables = append(tables, reader.Table{Name: l.path})
		rest.lists[l.path] = true
		for i, c := range l.path {
			if c == '.' {
				rest.around[l.path[:i]] = true
			}
		}
	}
	if len(lists) > 0 && in.Records == "" && !rest.lists[rootPath] {
		rest.scanner = scanner{in: textOf(in.File), window: buffer[:0]}
		rest.visit(rootPath, 0)
		err = rest.err
	}
	return append(tables, rest.tables...), explainRecords(in.File, err, buffer)
}

// remainder goes through what a file has besides its lists of records.
type remainder struct {
	scanner

	// lists has the paths of those lists, and around those of the objects that contain one.
	lists, around map[string]bool
	tables        []reader.Table
}

func (r *remainder) visit(path string, depth int) {
	switch {
	case r.lists[path]:
		r.skip(depth)
	case r.around[path] && r.token() == '{':
		for more := r.open('}'); more; more = r.next('}') {
			r.visit(childPath(path, r.name()), depth+1)
		}
	default:
		r.out = r.out[:0]
		r.value(depth)
		if bytes.HasPrefix(r.out, []byte("[{")) || bytes.HasPrefix(r.out, []byte("[[")) || locate.HasCoordinatePair(r.out) {
			r.tables = append(r.tables, reader.Table{
				Name:       path,
				Unreadable: "no records with coordinates or geometries are recognized there; set --records, and --x and --y or --wkt",
				Checksum:   fmt.Sprintf("%x", sha256.Sum256(r.out)),
			})
		}
	}
}
