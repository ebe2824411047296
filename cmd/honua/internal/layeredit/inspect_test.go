package layeredit

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestTableOfAnUndefinedDataSource(t *testing.T) {
	_, err := new(Editor).bind(t.Context(), model.DataSource{ID: "gis", Type: model.TypePostgreSQL}, model.Layer{ID: "roads", DataSource: "other"})
	if err == nil || !strings.Contains(err.Error(), `"other" is not defined`) {
		t.Errorf("got %v", err)
	}
}
