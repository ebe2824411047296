package sqlite

import (
	"strings"
	"testing"
)

func TestTypesOfComputedColumns(t *testing.T) {
	for classes, want := range map[string]string{"": "string", "integer": "integer", "integer real": "number", "text integer": "string", "blob": "", "text blob": ""} {
		if got := typeOfValues(strings.Fields(classes)); got != want {
			t.Errorf("%s: %q", classes, got)
		}
	}
}
