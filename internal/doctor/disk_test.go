package doctor

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
)

func TestLimitsAreComparedWithTheDisk(t *testing.T) {
	for _, test := range []struct {
		limits   config.Limits
		gib      uint64
		warnings int
	}{
		{config.Limits{}, 17, 0},
		{config.Limits{}, 16, 1},
		{config.Limits{MaxDataBytes: 1 << 30}, 8, 0},
		{config.Limits{MaxDataBytes: 1 << 30, MaxMirrorBytes: 5 << 30}, 8, 1},
	} {
		d := doctor{config: &config.Config{}}
		d.config.GitOps.Limits = test.limits
		d.compareWithDisk(diskspace.Space{Size: test.gib << 30})
		if len(d.warnings) != test.warnings {
			t.Errorf("%+v: %v", test, d.warnings)
		}
	}
}
