package registry

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// Damaged features are counted and named, and each one is logged once, up to a
// limit.
func TestDamagedFeatures(t *testing.T) {
	var log strings.Builder
	logger := slog.New(slog.NewTextHandler(&log, nil))
	var d Damaged
	layer := &model.Layer{ID: "towns", Table: "towns"}
	if found := d.Findings(layer); found != nil {
		t.Error(found)
	}
	d.Note(logger, layer, "31", "it is nowhere")
	d.Note(logger, layer, "31", "it is nowhere")
	found := d.Findings(&model.Layer{ID: "towns of another service", Table: "towns"})
	if len(found) != 1 || !found[0].Warning || !strings.Contains(found[0].Message, "1 feature is served without a geometry") ||
		!strings.Contains(found[0].Message, "31: it is nowhere") || strings.Count(log.String(), "feature=31") != 1 {
		t.Errorf("%+v\n%s", found, log.String())
	}
	for i := range 2 * keptDamaged {
		d.Note(logger, layer, fmt.Sprint(i), "it is nowhere")
	}
	if lines := strings.Count(log.String(), "\n"); lines != loggedDamage+1 {
		t.Errorf("%d lines", lines)
	}
	if found := d.Findings(layer); !strings.Contains(found[0].Message, "at least 1000 features are") {
		t.Error(found)
	}
	d.Reset()
	d.Note(logger, layer, "7", "x")
	d.Repaired(layer, "7")
	if found := d.Findings(layer); found != nil {
		t.Error(found)
	}
}
