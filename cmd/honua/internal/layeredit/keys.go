package layeredit

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/columnname"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// maxIDBytes keeps descriptions out of the URLs of features.
const maxIDBytes = 200

// maxSurveys limits the columns whose values are surveyed.
const maxSurveys = 100

// These match the names of columns, as words in lower case.
var (
	idName   = lazyregexp.New(`\b(id|uu?id|guid|uri|ident|identifier|(geo|global|osm|site|stop|station|feature|parcel|asset)id)\b`)
	codeName = lazyregexp.New(`\b(key|code|codigo|cd|ref|no|nr|num|number|nummer|numero|fips|iso)\b`)
	// GIS programs number these columns anew with each export.
	counterName = lazyregexp.New(`^(fid|ogc fid|object ?id|oid|row ?id|global ?id)( \d*)?$`)
	// Amounts are edited, and contact details are personal, whatever else their names say.
	unfitName = lazyregexp.New(`phone|telef|mail|\b(tel|fax|mobile?|cell|contact|ssn|passport|iban|zip|post|postal|house|street|` +
		`area|length|count|total|sum|amount|price|population)\b|^(no|nr|num|number) .`)
)

// These match values.
var (
	uuidValue     = lazyregexp.New(`^\{?[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}\}?$`)
	personalValue = lazyregexp.New(`\S@\S+\.\pL|^(\+\d|\(\d+\))[\d ()./-]{6,}$|^(\d{3}[-. ])?\d{3}[-. ]\d{4}$`)
	freeText      = lazyregexp.New(`\pL{2} +\pL{2}`)
)

// keyRank says how surely a column's name marks it as the key; lower is better.
type keyRank int

const (
	ownKey      keyRank = iota // id, or stop_id in the layer stops
	someID                     // which may be that of something else
	someCode                   // such as ref or district_code
	exportCount                // such as OBJECTID
	noKey
)

// key is a column that could have the ids.
type key struct {
	name     string
	rank     keyRank
	countsUp bool
	// ofTable marks the key of a database table, whose values are public as ids even if the layer does not list it.
	ofTable bool
}

// findKeys returns the columns that are named like keys, unique and complete, the best first. It returns none if the features
// have such ids of their own. subjects are what the features are called, such as the names of the layer and its file.
func findKeys(x *index.Index, subjects ...string) []key {
	own := surveyValues(x, "")
	if own.unique && !own.countsUp {
		return nil
	}
	return rankKeys(keyCandidates(x, subjects), own, func(column string) valueSurvey { return surveyValues(x, column) }, subjects)
}

// keyCandidates returns the columns that are worth a survey. Each survey reads the features again, which would take quadratic
// time for thousands of columns.
func keyCandidates(x *index.Index, subjects []string) (candidates []model.Property) {
	isUUID := map[string]bool{}
	if x.Len() > 0 {
		for name, value := range rawjson.Members(x.Properties(0)) {
			isUUID[string(name)] = uuidValue().Match(rawjson.Plain(value))
		}
	}
	for _, column := range x.Columns() {
		atBest := valueSurvey{haveDigits: true, areUUIDs: isUUID[column.Name]}
		if len(candidates) < maxSurveys && mayBeKey(column) && rankKey(columnname.Words(column.Name), atBest, subjects) != noKey {
			candidates = append(candidates, column)
		}
	}
	return candidates
}

// firstUniqueText returns the first of some columns that has texts which suit ids, whatever it is called.
func firstUniqueText(x *index.Index, names []string) (name string, found bool) {
	surveyed := x.Columns()[:min(len(x.Columns()), maxSurveys)]
	for _, name := range names {
		at := slices.IndexFunc(surveyed, func(column model.Property) bool { return column.Name == name })
		if at < 0 || surveyed[at].Type != "string" || !mayBeKey(surveyed[at]) {
			continue
		}
		if values := surveyValues(x, name); values.unique && !values.unfit {
			return name, true
		}
	}
	return "", false
}

// mayBeKey reports whether the name and the type of a column suit ids.
func mayBeKey(column model.Property) bool {
	isUnfit := unfitName().MatchString(columnname.Words(column.Name)) || columnname.SuggestsPhone(column.Name)
	return slices.Contains([]string{"string", "integer", "uuid"}, column.Type) && !isUnfit
}

// rankKeys returns the columns that would be better ids than own, the best first.
func rankKeys(columns []model.Property, own valueSurvey, survey func(column string) valueSurvey, subjects []string) (keys []key) {
	for _, column := range columns {
		if !mayBeKey(column) {
			continue
		}
		name := columnname.Words(column.Name)
		values := survey(column.Name)
		rank := rankKey(name, values, subjects)
		noBetter := own.unique && (values.countsUp || rank == exportCount) // such as the primary key of a GeoPackage
		if values.unique && !values.unfit && rank != noKey && !noBetter {
			keys = append(keys, key{name: column.Name, rank: rank, countsUp: values.countsUp})
		}
	}
	order := func(k key) int {
		if k.countsUp {
			return 2*int(k.rank) + 1
		}
		return 2 * int(k.rank)
	}
	slices.SortStableFunc(keys, func(a, b key) int { return cmp.Compare(order(a), order(b)) })
	return keys
}

func rankKey(name string, values valueSurvey, subjects []string) keyRank {
	namedLikeKey := idName().MatchString(name) || codeName().MatchString(name)
	subject := strings.TrimSpace(codeName().ReplaceAllString(idName().ReplaceAllString(name, ""), ""))
	isSubject := slices.ContainsFunc(subjects, func(plural string) bool { return isSingularOf(subject, columnname.Words(plural)) })
	switch {
	case counterName().MatchString(name):
		return exportCount
	case name == "id", isSubject && (namedLikeKey || values.haveDigits): // WARD in the layer wards
		return ownKey
	case idName().MatchString(name), values.areUUIDs:
		return someID
	case namedLikeKey:
		return someCode
	}
	return noKey
}

// isSingularOf reports whether one of the words of a name is the English plural of a word.
func isSingularOf(word, name string) bool {
	plurals := []string{word + "s", word + "es", strings.TrimSuffix(word, "y") + "ies"}
	return word != "" && slices.ContainsFunc(strings.Fields(name), func(one string) bool { return slices.Contains(plurals, one) })
}

// valueSurvey is what the values of a column say about it as a key.
type valueSurvey struct {
	unique   bool // and complete
	countsUp bool // from 0 or 1, in the order of the file
	unfit    bool // it has e-mail addresses, phone numbers or free text

	haveDigits, areUUIDs bool // all of them
}

func isUsableID(id []byte) bool { return len(bytes.Trim(id, " .")) > 0 && len(id) <= maxIDBytes }

// add takes one value of the sample into account.
func (s *valueSurvey) add(id []byte) {
	s.unfit = s.unfit || personalValue().Match(id) || freeText().Match(id)
	s.haveDigits = s.haveDigits && bytes.ContainsAny(id, "0123456789")
	s.areUUIDs = s.areUUIDs && uuidValue().Match(id)
}

// surveyValues looks at a column, or with "" at the features' own ids.
func surveyValues(x *index.Index, column string) valueSurvey {
	const sample = 1000 // most columns repeat a value early, and need not be read to their end
	seen := map[string]bool{}
	fromZero := true
	fromOne := true
	s := valueSurvey{haveDigits: true, areUUIDs: true}
	for i := range x.Len() {
		id := rawjson.Plain(x.GivenID(column, i))
		if !isUsableID(id) || seen[string(id)] {
			return valueSurvey{}
		}
		if i < sample {
			seen[string(id)] = true
			s.add(id)
		}
		fromZero = fromZero && string(id) == strconv.Itoa(i)
		fromOne = fromOne && string(id) == strconv.Itoa(i+1)
	}
	s.unique = x.IDs(column).Unique()
	s.countsUp = fromZero || fromOne
	return s
}

// chooseKey returns the best key that is published anyway, because ids are public.
func chooseKey(keys []key, listed []string) (key, bool) {
	i := slices.IndexFunc(keys, func(k key) bool { return k.ofTable || slices.Contains(listed, k.name) })
	if i < 0 {
		return key{}, false
	}
	return keys[i], true
}
