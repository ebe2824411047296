package captures

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// I27: a layer that does not list its properties publishes every column, so a column that is added to its table counts
// as a change of the data. It does not count if the layer lists its properties before or after the commit.
func TestGainedColumnIsAddedOnlyToUnlistedLayers(t *testing.T) {
	name := capturefile.Column{Name: "name", Type: "string", Natural: true}
	owner := capturefile.Column{Name: "owner", Type: "string", Natural: true}
	listed := []model.Property{{Name: "name", Type: "string"}}
	for title, test := range map[string]struct {
		properties            []model.Property
		wasListed, uncompared bool
		want                  bool
	}{
		"the layer never lists its columns": {want: true},
		"the commit lists them":             {properties: listed},
		"the commit ends the list":          {wasListed: true},
		"the columns were not compared":     {uncompared: true},
	} {
		shared := &datachange.ColumnChanges{}
		change := plans.LayerData{Listed: true}
		if !test.uncompared {
			change.Change.Columns = shared
		}
		before := &capturefile.Header{All: !test.wasListed, Columns: []capturefile.Column{name}}
		after := &capturefile.Header{All: true, Columns: []capturefile.Column{name, owner}}

		addUnlistedColumns(&change, &model.Layer{Properties: test.properties}, before, after)

		added := change.Change.Columns != nil && len(change.Change.Columns.Added) == 1
		if added != test.want || change.Listed == test.want {
			t.Errorf("%s: the columns are %+v, and Listed is %t", title, change.Change.Columns, change.Listed)
		}
		if len(shared.Added) > 0 {
			t.Errorf("%s: the cached comparison was changed", title)
		}
	}
}
