package captures

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Such a filter may select other rows in the new layout, so they have to be compared.
func TestFilterOnAPaddedColumnIsNoMereUpgrade(t *testing.T) {
	var rows rowSet
	rows.Version1SHA256 = "old"
	rows.Header.Columns = []capturefile.Column{{Name: "status", Type: "string", Padded: true}, {Name: "name", Type: "string"}}
	for filter, want := range map[string]bool{"": true, "name <> 'secret  '": true, "status <> 'secret  '": false} {
		if got := rows.upgrades(&fsm.Capture{SHA256: "old"}, &model.Layer{Filter: filter}); got != want {
			t.Errorf("with the filter %q, upgrades returns %t", filter, got)
		}
	}
}
