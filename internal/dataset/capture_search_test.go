package dataset

import (
	"bytes"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
)

func captureOfOwners(t *testing.T) []byte {
	t.Helper()
	var file bytes.Buffer
	w, err := capturefile.NewWriter(&file, capturefile.Header{Version: capturefile.Version2, Columns: []capturefile.Column{
		{Name: "id", Type: capturefile.TypeID},
		{Name: "geom", Type: capturefile.TypeGeometry},
		{Name: "name", Type: "string", Natural: true, Padded: true},
		{Name: "born", Type: "string"},
		{Name: "born", Type: "integer", Natural: true},
		{Name: "notes", Type: "json", Natural: true},
	}}, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, cell := range []string{
		`1`, ``, `"Ann"`, `"1970"`, `1970`, `{}`,
		`9007199254740993`, ``, `"Søren"`, ``, ``, ``,
	} {
		if err := w.Cell([]byte(cell)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func TestCaptureIsSearchedAsItsTableWouldBe(t *testing.T) {
	file := captureOfOwners(t)
	for filter, want := range map[string]bool{
		"id = 1": true, "id = 2": false, "id = 9007199254740993": true, "id = 9007199254740992": false,
		"name = 'Søren  '": true, "name = 'Ann' AND born > 1970": false, "born IS NULL": true,
	} {
		if got, err := CaptureHasRow(t.Context(), bytes.NewReader(file), filter); got != want || err != nil {
			t.Errorf("%s: got %t (%v), want %t", filter, got, err, want)
		}
	}
	if _, err := CaptureHasRow(t.Context(), bytes.NewReader(file[:len(file)-8]), "id = 2"); err == nil {
		t.Error("a truncated file counts as searched")
	}
}

func TestErrorOfASearchListsTheColumnsAndQuotesNoValue(t *testing.T) {
	file := captureOfOwners(t)
	for _, filter := range []string{"name = Secret", `name = "Secret"`, "name 'Secret'", "email = 'Secret'", "id = 'Secret'", "notes = 'Secret'"} {
		_, err := CaptureHasRow(t.Context(), bytes.NewReader(file), filter)
		if err == nil || strings.Contains(err.Error(), "Secret") || !strings.HasSuffix(err.Error(), "id (number), name (string), born (integer)") {
			t.Errorf("%s: %v", filter, err)
		}
	}
}
