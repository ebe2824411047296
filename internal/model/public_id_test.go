package model

import "testing"

// I40: an id that properties omit is published only if it is plainly a surrogate key.
func TestOmittedIDMustBeASurrogate(t *testing.T) {
	for _, test := range []struct {
		id       IDColumn
		detected bool
		refused  bool
	}{
		{id: IDColumn{Name: "kind", Type: "string"}}, // it is listed
		{id: IDColumn{Name: "id", Type: "integer"}},
		{id: IDColumn{Name: "OBJECTID", Type: "integer"}},
		{id: IDColumn{Name: "gid", Type: "uuid"}},
		{id: IDColumn{Name: "number", Type: "integer", Generated: true}},
		{id: IDColumn{Name: "parcel_id", Type: "integer"}, detected: true, refused: true},
		{id: IDColumn{Name: "patient_id", Type: "integer"}, refused: true},
		{id: IDColumn{Name: "tax_number", Type: "integer"}, detected: true, refused: true},
		{id: IDColumn{Name: "id", Type: "string"}, detected: true, refused: true},
		{id: IDColumn{Name: "code", Type: "string", Generated: true}, refused: true},
		{id: IDColumn{Name: "Kind", Type: "string"}, refused: true},
	} {
		layer := &Layer{IDColumn: test.id.Name, Properties: []Property{{Name: "kind", Type: "string"}}}
		if test.detected {
			layer.IDColumn = ""
		}
		if refused := layer.PublicID(test.id) != ""; refused != test.refused {
			t.Errorf("%+v: refused is %t", test, refused)
		}
		layer.Properties = nil
		if message := layer.PublicID(test.id); message != "" {
			t.Errorf("a layer that shows every column: %s", message)
		}
	}
}
