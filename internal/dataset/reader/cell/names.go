package cell

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// MaxColumns is the number of columns that a table may have. SQLite, and so a download as GeoPackage, has the same limit.
const MaxColumns = 2000

// Name returns the name of a column without the blanks around it and the line breaks in it.
func Name(written string) string {
	isBreak := func(r rune) bool { return unicode.IsControl(r) || r == '\ufeff' || r == '\u200b' }
	return strings.TrimSpace(strings.Join(strings.FieldsFunc(strings.ToValidUTF8(written, "\ufffd"), isBreak), " "))
}

// NameAt is Name for the column at a position, from 0. A column without a name is called by its number, as GDAL does.
func NameAt(written string, position int) string {
	return cmp.Or(Name(written), "field_"+strconv.Itoa(position+1))
}

// Names returns a name for each column that a layer can list. A name that is repeated, in any case, gets a number.
func Names(written []string, o reader.Options, warn func(reader.Warning)) ([]string, error) {
	if len(written) > MaxColumns {
		return nil, fmt.Errorf("it has %d columns; the limit is %d", len(written), MaxColumns)
	}
	names := make([]string, len(written))
	owner := map[string]int{} // by name in lower case: the number of its first column
	for i := len(written) - 1; i >= 0; i-- {
		names[i] = o.ColumnName(NameAt(written[i], i))
		owner[strings.ToLower(names[i])] = i + 1
	}
	repeats := map[string]int{}
	for i, name := range names {
		if folded := strings.ToLower(name); owner[folded] != i+1 {
			for owner[strings.ToLower(names[i])] != 0 {
				repeats[folded]++
				names[i] = name + "_" + strconv.Itoa(repeats[folded]+1)
			}
			owner[strings.ToLower(names[i])] = i + 1
			warn(reader.Warning{
				Code: "duplicate_column", Column: names[i],
				Message: fmt.Sprintf("two columns are called %.64q; the later one is read as %.70q", name, names[i]),
			})
		}
		if !model.ValidColumn(names[i]) {
			return nil, fmt.Errorf("the name of column %d is longer than 256 bytes", i+1)
		}
	}
	return names, nil
}

// Key returns what stands before the value of a column in a JSON object. position counts the members from 0.
func Key(position int, name string) []byte {
	var key []byte
	if position > 0 {
		key = []byte{','}
	}
	return append(AppendString(key, name), ':')
}

// List quotes the first names of columns or tables for a message.
func List(names []string) string {
	const limit = 30
	items := slices.Clone(quantity.Truncate(names, limit))
	for i := range min(len(names), limit) {
		items[i] = fmt.Sprintf("%.100q", names[i])
	}
	return strings.Join(items, ", ")
}
