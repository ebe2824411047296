package doctor

import (
	"path/filepath"
	"slices"
	"strings"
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

func TestBackupsAreCounted(t *testing.T) {
	for _, test := range []struct {
		gib    uint64
		shared bool
		want   string
	}{
		{gib: 113},
		{gib: 112, want: "enough for 27 of 28"},
		{gib: 129, shared: true},
		{gib: 50, shared: true, want: "enough for 8 of 28"},
		{gib: 10, shared: true, want: "has 0 MiB for backups, enough for 0 of 28"},
	} {
		d := doctor{config: &config.Config{Backup: config.Backup{Directory: "/var/honua/backups", Keep: 28}}}
		d.compareBackupsWithDisk(diskspace.Space{Size: test.gib << 30}, test.shared)
		warned := len(d.warnings) > 0
		if warned != (test.want != "") || (warned && !strings.Contains(d.warnings[0].Message, test.want)) {
			t.Errorf("%+v: %v", test, d.warnings)
		}
	}
}

func TestBackupsAreCountedBeforeTheirDirectoryExists(t *testing.T) {
	d := doctor{config: &config.Config{Backup: config.Backup{Directory: filepath.Join(t.TempDir(), "new", "backups"), Keep: 100_000}}}
	d.disk = hostDisk{}
	d.config.Cluster.DataDirectory = t.TempDir()
	d.config.GitOps.Limits.MaxDataBytes = 1 << 40
	d.checkDisk()
	if !slices.ContainsFunc(d.warnings, func(f Finding) bool { return f.Key == "Backup.Keep" }) {
		t.Errorf("the warnings are %v", d.warnings)
	}
}
