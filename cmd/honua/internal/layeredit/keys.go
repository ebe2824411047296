package layeredit

import (
	"bytes"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// maxIDBytes keeps descriptions out of the addresses of features.
const maxIDBytes = 200

var (
	keyName = regexp.MustCompile(`(?i:(^|[^a-z])(id|uu?id|guid|uri|key|code|cd|ref|no|nr|ident|identifier)($|[^a-z]))|[a-z](Id|ID|Code)$`)
	// GIS programs number these columns anew with each export.
	counterName = regexp.MustCompile(`(?i)^(fid|ogc_fid|objectid|oid|rowid)(_\d*)?$`)
)

// keyColumns returns the columns that are unique, complete and no row numbers, those first that are least likely to be edited.
// It returns none if the features have such ids of their own.
func keyColumns(x *index.Index) []string {
	if isKey(x, "") {
		return nil
	}
	keys := slices.DeleteFunc(slices.Clone(x.Columns()), func(p catalog.Property) bool {
		keyType := p.Type == "string" || p.Type == "integer" || p.Type == "uuid"
		return !keyType || counterName.MatchString(p.Name) || !isKey(x, p.Name)
	})
	rank := func(p catalog.Property) int {
		return slices.Index([]bool{
			strings.EqualFold(p.Name, "id"),
			keyName.MatchString(p.Name) && !strings.EqualFold(p.Name, "GlobalID"), // which some exports rewrite
			p.Type != "integer",                                                   // other numbers are mostly amounts
			true,
		}, true)
	}
	slices.SortStableFunc(keys, func(a, b catalog.Property) int { return rank(a) - rank(b) })
	return names(keys)
}

// isKey reports whether a column, or with "" the features' own id, tells them apart whatever their order is.
func isKey(x *index.Index, column string) bool {
	const sample = 1000 // most columns repeat a value early, and need not be read to their end
	seen := map[string]bool{}
	fromZero, fromOne := true, true
	for i := range x.Len() {
		id := rawjson.Plain(x.GivenID(column, i))
		if len(bytes.Trim(id, " .")) == 0 || len(id) > maxIDBytes || seen[string(id)] {
			return false
		}
		if i < sample {
			seen[string(id)] = true
		}
		fromZero, fromOne = fromZero && string(id) == strconv.Itoa(i), fromOne && string(id) == strconv.Itoa(i+1)
	}
	return !fromZero && !fromOne && x.IDs(column).Unique()
}
