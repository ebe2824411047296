package ogc

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/model"
)

// The fields of the form that adds a condition to a page. They are no parameters of items: the page leads the browser to
// the address with the condition, which programs can use, too.
const (
	fieldProperty   = "page-property"
	fieldComparison = "page-comparison"
	fieldValue      = "page-value"
)

// comparison is one choice in the form.
type comparison struct{ Name, Text string }

// comparisons returns the choices in their order. Names are operators of CQL2 where there is one.
func comparisons() []comparison {
	return []comparison{{"=", "is"}, {"<>", "is not"}, {"contains", "contains"}, {"begins", "begins with"}, {"<", "is less than"}, {"<=", "is at most"},
		{">", "is greater than"}, {">=", "is at least"}, {"empty", "is empty"}, {"given", "is not empty"}}
}

// conditionForm is the form as it was sent, or as it is offered.
type conditionForm struct {
	Properties                  []column
	Comparisons                 []comparison
	Property, Comparison, Value string
	// Problem says what is wrong with the value.
	Problem string
	// Kept are the parameters of the page that the form sends again.
	Kept []field
}

// chip is a condition that the page shows, with the link to the page without it.
type chip struct{ Text, Path string }

// errCondition says that a value does not fit the property of a condition.
var errCondition = errors.New("the value does not fit")

// condition writes the form's condition in CQL2 text.
func (f conditionForm) condition(properties []model.Property) (string, error) {
	i := slices.IndexFunc(properties, func(p model.Property) bool { return p.Name == f.Property })
	if i < 0 {
		return "", fmt.Errorf("%w: there is no such property", errCondition)
	}
	name := `"` + strings.ReplaceAll(f.Property, `"`, `""`) + `"`
	text := func(value string) string {
		return "'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(value) + "'"
	}
	switch f.Comparison {
	case "empty":
		return name + " IS NULL", nil
	case "given":
		return name + " IS NOT NULL", nil
	case "contains", "begins":
		if properties[i].Type != "string" {
			return "", fmt.Errorf("%w: only texts can be searched", errCondition)
		}
		pattern := strings.NewReplacer(`\`, `\\`, "%", `\%`, "_", `\_`).Replace(f.Value) + "%"
		if f.Comparison == "contains" {
			pattern = "%" + pattern
		}
		return "CASEI(" + name + ") LIKE CASEI(" + text(pattern) + ")", nil
	}
	if !slices.ContainsFunc(comparisons(), func(c comparison) bool { return c.Name == f.Comparison }) {
		return "", fmt.Errorf("%w: there is no such comparison", errCondition)
	}
	value, err := literal(properties[i].Type, strings.TrimSpace(f.Value))
	if properties[i].Type == "string" {
		value = text(f.Value)
		err = nil
	}
	return name + " " + f.Comparison + " " + value, err
}

// literal writes a value that is no text in CQL2.
func literal(propertyType, value string) (string, error) {
	switch propertyType {
	case "integer", "number":
		if _, err := strconv.ParseFloat(value, 64); err != nil || strings.ContainsAny(value, "xXpP_nN") {
			return "", fmt.Errorf("%w: write a number, such as 12.5", errCondition)
		}
		return value, nil
	case "boolean":
		if value != "true" && value != "false" {
			return "", fmt.Errorf("%w: write true or false", errCondition)
		}
		return value, nil
	case "date":
		if _, err := time.Parse(time.DateOnly, value); err != nil {
			return "", fmt.Errorf("%w: write a day, such as 2026-01-31", errCondition)
		}
		return "DATE('" + value + "')", nil
	case "datetime":
		if _, err := time.Parse(time.DateOnly, value); err == nil {
			value += "T00:00:00Z"
		}
		if _, _, ok := instant.Parse(value); !ok {
			return "", fmt.Errorf("%w: write a day or a time, such as 2026-01-31T12:00:00Z", errCondition)
		}
		return "TIMESTAMP('" + value + "')", nil
	}
	return "'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(value) + "'", nil
}

// addCondition leads a browser that sent the form to the page with the condition. If the value does not fit, it returns
// the form with the problem.
func (d *pageData) addCondition(w http.ResponseWriter, r *http.Request, properties []model.Property) (redirected bool) {
	query := r.URL.Query()
	d.Form = conditionForm{Property: query.Get(fieldProperty), Comparison: cmp.Or(query.Get(fieldComparison), "="), Value: query.Get(fieldValue)}
	if !query.Has(fieldProperty) {
		return false
	}
	condition, err := d.Form.condition(properties)
	if err != nil {
		d.Form.Problem = strings.TrimPrefix(err.Error(), errCondition.Error()+": ")
		return false
	}
	for _, name := range []string{fieldProperty, fieldComparison, fieldValue, "offset", cursorParameter, pageVersionParameter} {
		query.Del(name)
	}
	if earlier := query.Get("filter"); earlier != "" {
		condition = "(" + earlier + ") AND " + condition
	}
	query.Set("filter", condition)
	http.Redirect(w, r, (&url.URL{Path: r.URL.Path, RawPath: r.URL.RawPath, RawQuery: query.Encode()}).String(), http.StatusSeeOther)
	return true
}

// selecting returns the parameters of a request that select features, with those that say how to read them.
func selecting(query url.Values) url.Values {
	kept := url.Values{}
	for name, values := range query {
		if selects := []string{"bbox", "bbox-crs", "datetime", "filter", "filter-lang", "filter-crs"}; !isReserved(name) || slices.Contains(selects, name) {
			kept[name] = values
		}
	}
	for _, name := range []string{fieldProperty, fieldComparison, fieldValue} {
		kept.Del(name)
	}
	return kept
}

// chips returns the conditions of a page.
func chips(query url.Values) []chip {
	var found []chip
	for _, name := range slices.Sorted(func(yield func(string) bool) {
		for name := range selecting(query) {
			if !yield(name) {
				return
			}
		}
	}) {
		if name == "bbox-crs" || name == "filter-lang" || name == "filter-crs" {
			continue
		}
		without := url.Values{}
		for other, values := range query {
			if other != name && other != "offset" && other != cursorParameter && !strings.HasPrefix(other, "page-") {
				without[other] = values
			}
		}
		text := name + " = " + query.Get(name)
		if name == "filter" {
			text = query.Get(name)
		}
		found = append(found, chip{text, "?" + without.Encode()})
	}
	return found
}
