package layeredit

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

func TestTableOfAnUndefinedDataSource(t *testing.T) {
	_, err := new(Editor).bind(t.Context(), catalog.DataSource{ID: "gis", Type: catalog.TypePostgreSQL}, catalog.Layer{ID: "roads", DataSource: "other"})
	if err == nil || !strings.Contains(err.Error(), `"other" is not defined`) {
		t.Errorf("got %v", err)
	}
}
