package index

import "github.com/honua-io/honua-gitops/internal/geo/rawjson"

// ScanColumns reads the features once for any number of columns, whose names are distinct. Reading them once for each
// column would take quadratic time in a wide table. It calls visit with the position of a name and each value that is not
// null, until visit returns false for that column.
func (x *Index) ScanColumns(names []string, visit func(column int, value []byte) (more bool)) {
	open := make(map[string]int, len(names))
	for column, name := range names {
		open[name] = column
	}
	for row := 0; row < x.Len() && len(open) > 0; row++ {
		unseen := len(open)
		for name, value := range rawjson.Members(x.Properties(row)) {
			column, isOpen := open[string(name)]
			if !isOpen {
				continue
			}
			if !rawjson.IsNull(value) && !visit(column, value) {
				delete(open, names[column])
			}
			unseen--
			if unseen == 0 {
				break
			}
		}
	}
}
