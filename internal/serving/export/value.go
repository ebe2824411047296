package export

import (
	"encoding/json"
	"math"
	"math/big"
	"slices"
	"strconv"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// Misfit says that the values of a property do not fit its column. The file has to be made again, with another Layer.
type Misfit struct {
	// Property is the name of the property.
	Property string
	// Type is the type that the column needs: number, datetime or string. Type is empty if the problem is instead that
	// the property's values cannot serve as the primary key. The caller must then clear Layer.Key.
	Type string
	// TextIDs means that the problem is not in a property, but in the feature ids: some are not integers, so the ids need
	// a string column.
	TextIDs bool
	// GeometryType, if set, is the type that the geometry column needs. The problem is then not in a property either.
	GeometryType string
}

func (m *Misfit) Error() string {
	return "the values of the property " + strconv.Quote(m.Property) + " need another column"
}

// Adapted returns the layer with a column that takes the values of the misfit.
func (l Layer) Adapted(m *Misfit) Layer {
	if m.GeometryType != "" {
		l.GeometryType = m.GeometryType
		l.typeObserved = true
		return l
	}
	if m.TextIDs {
		l.TextIDs = true
		return l
	}
	l.Properties = slices.Clone(l.Properties)
	for i := range l.Properties {
		if l.Properties[i].Name == m.Property && m.Type != "" {
			l.Properties[i].Type = m.Type
		}
	}
	if l.Key == m.Property {
		l.Key = ""
	}
	if l.IDs == m.Property {
		l.IDsComplete = false
	}
	return l
}

// misfit checks that each value of the row fits its column. It returns a Misfit for the first that does not, or nil.
func (r *row) misfit() *Misfit {
	for i, p := range r.layer.Properties {
		kind := fitting(p.Type, r.values[i])
		if kind == "datetime" && r.layer.LocalTimes && instant.LacksZone(rawjson.Plain(r.values[i])) {
			kind = "string"
		}
		if kind != p.Type {
			return &Misfit{Property: p.Name, Type: kind}
		}
	}
	return nil
}

// fitting returns the column type needed to store `value`. It returns propertyType unless a column of that type would
// lose information. GeoPackage and GeoParquet share this rule, so that their files have the same column types.
func fitting(propertyType string, value []byte) string {
	if rawjson.IsNull(value) {
		return propertyType
	}
	switch propertyType {
	case "integer", "number":
		return fittingNumber(propertyType, value)
	case "boolean":
		if !slices.Contains([]string{"true", "false", "1", "0"}, string(value)) {
			return "string"
		}
	case "date", "datetime":
		from, to, ok := instant.Parse(string(rawjson.Plain(value)))
		if !ok {
			return "string"
		}
		if from.Equal(to) { // an instant, whereas a date would span a whole day
			return "datetime"
		}
	}
	return propertyType
}

func fittingNumber(propertyType string, value []byte) string {
	quoted := rawjson.IsString(value)
	value = rawjson.Plain(value)
	if !rawjson.IsNumber(value) || (quoted && !json.Valid(value)) {
		return "string"
	}
	if _, err := strconv.ParseInt(string(value), 10, 64); err == nil && propertyType == "integer" {
		return propertyType
	}
	number, err := strconv.ParseFloat(string(value), 64)
	whole := number == math.Trunc(number)
	switch {
	case err != nil:
		return "string"
	case whole && math.Abs(number) < 1<<53 && len(value) <= 18:
		return propertyType // includes whole numbers written like 5.0
	case math.Abs(number) > 1 && len(value) > 15: // shorter or smaller numbers cannot lose significant digits
		if exact, ok := new(big.Rat).SetString(string(value)); !ok || losesDigits(exact, number) {
			return "string"
		}
	}
	return "number"
}

// losesDigits reports whether a floating-point number differs from the exact one by more than a millionth. Smaller
// differences are those of numbers that were measured or computed, which some programs write with more digits than they have.
func losesDigits(exact *big.Rat, number float64) bool {
	stored := new(big.Rat)
	if stored.SetFloat64(number) == nil {
		return true
	}
	if shortest, ok := new(big.Rat).SetString(strconv.FormatFloat(number, 'g', -1, 64)); ok && shortest.Cmp(exact) == 0 {
		return false
	}
	off := stored.Sub(stored, exact)
	return off.Abs(off).Cmp(big.NewRat(1, 1_000_000)) > 0
}

// The following functions convert a JSON value to a Go value. They assume that row.misfit has accepted the value.

func integerOf(value []byte) int64 {
	if whole, err := strconv.ParseInt(string(rawjson.Plain(value)), 10, 64); err == nil {
		return whole
	}
	return int64(numberOf(value)) // such as 5.0
}

func numberOf(value []byte) float64 {
	number, _ := strconv.ParseFloat(string(rawjson.Plain(value)), 64)
	return number
}

func booleanOf(value []byte) bool { return value[0] == 't' || value[0] == '1' }

func timeOf(value []byte) time.Time {
	at, _, _ := instant.Parse(string(rawjson.Plain(value)))
	return at.UTC()
}
