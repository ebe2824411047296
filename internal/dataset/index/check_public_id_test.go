package index

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// I40: a single e-mail address among the ids is personal data.
func TestColumnHasOnlyUUIDsUnlessAnyRowHasAnotherValue(t *testing.T) {
	const rows = 3
	for other := range rows + 1 {
		var content bytes.Buffer
		w := NewWriter(&content, Options{Dialect: dialects.Newest, Schemaless: true})
		w.File("homes")
		if err := w.Begin(reader.Schema{}); err != nil {
			t.Fatal(err)
		}
		for row := range rows {
			id := fmt.Sprint("0190a6e2-7c3b-7def-8a12-3456789abcd", row)
			if row == other {
				id = "ann@example.com"
			}
			if err := w.Add(&reader.Feature{Properties: fmt.Appendf(nil, `{"key":%q}`, id)}); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		x, err := Load(content.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		if got := x.hasOnlyUUIDs("key"); got != (other == rows) {
			t.Errorf("with another value in row %d of %d: got %t", other, rows, got)
		}
	}
}
