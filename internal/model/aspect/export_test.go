package aspect

import (
	"fmt"
	"reflect"
)

// Unclassified compares a type with its table, and describes each difference.
func Unclassified(t reflect.Type) []string { return unclassified(t, tableOf(t)) }

func unclassified(t reflect.Type, fields []field) (problems []string) {
	if t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	for i := range t.NumField() {
		declared := t.Field(i)
		if i >= len(fields) || fields[i].name != declared.Name {
			return append(problems, fmt.Sprintf("%s.%s needs row %d of its table", t.Name(), declared.Name, i+1))
		}
		if fields[i].parts != nil {
			problems = append(problems, unclassified(declared.Type, fields[i].parts)...)
		}
	}
	for _, f := range fields[t.NumField():] {
		problems = append(problems, fmt.Sprintf("%s has no field %s", t.Name(), f.name))
	}
	return problems
}
