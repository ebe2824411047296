package registry

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestFirstAlteredValueOfEachPropertyIsReported(t *testing.T) {
	var a Altered
	roads := &model.Layer{Table: "roads"}
	rivers := &model.Layer{Table: "rivers"}
	a.Note(discard(), roads, "7", "width", "NaN")
	a.Note(discard(), roads, "8", "width", "Infinity")
	a.Note(discard(), roads, "9", "name", "no UTF-8")
	found := a.Findings(roads)
	if len(found) != 2 || !strings.HasSuffix(found[0].Message, "feature 9: no UTF-8") || !strings.HasSuffix(found[1].Message, "feature 7: NaN") || len(a.Findings(rivers)) > 0 {
		t.Errorf("%+v", found)
	}
}
