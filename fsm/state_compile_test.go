package fsm

import (
	"reflect"
	"strings"
	"testing"
)

// Go compiles a generic type again for each package that can see it, even in an unexported field. For the tables, that
// added minutes to a first build.
func TestStateHidesItsGenericTables(t *testing.T) {
	seen := map[reflect.Type]bool{}
	var visit func(reflect.Type)
	visit = func(typ reflect.Type) {
		if seen[typ] {
			return
		}
		seen[typ] = true
		if strings.HasPrefix(typ.String(), "fsm.table[") {
			t.Errorf("importers can see %s", typ)
		}
		switch typ.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
			visit(typ.Elem())
		case reflect.Struct:
			for field := range typ.Fields() {
				visit(field.Type)
			}
		}
	}
	visit(reflect.TypeFor[State]())
}
