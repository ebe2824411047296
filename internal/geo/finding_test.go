package geo

import (
	"testing"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

func TestPositionsOfHiddenFeaturesAreNotQuoted(t *testing.T) {
	position := Finding{Code: CodeSRID, Message: "found position [1, 2]"}
	for _, test := range []struct {
		layer   catalog.Layer
		finding Finding
		kept    bool
	}{
		{catalog.Layer{}, position, true}, {catalog.Layer{Private: true}, position, false}, {catalog.Layer{Filter: "a = 1"}, position, false},
		{catalog.Layer{Private: true}, Finding{Code: CodeSRID, Message: "another system"}, true},
		{catalog.Layer{Private: true}, Finding{Code: CodeFeature, Message: position.Message}, true},
	} {
		if got := Redact(test.finding, &test.layer); (got == test.finding) != test.kept {
			t.Errorf("%+v: %q", test, got.Message)
		}
	}
}
