package doctor

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// scriptedDisk has one file. Its fsyncs take the given milliseconds in turn, and return err.
type scriptedDisk struct {
	durable.Disk
	durable.File
	delays []int
	err    error
	syncs  int
}

func (d *scriptedDisk) CreateTemp(directory, pattern string) (name string, _ durable.File, err error) {
	name, d.File, err = d.Disk.CreateTemp(directory, pattern)
	return name, d, err
}

func (d *scriptedDisk) Sync() error {
	time.Sleep(time.Duration(d.delays[d.syncs%len(d.delays)]) * time.Millisecond)
	d.syncs++
	return d.err
}

func TestCheckMeasuresFsync(t *testing.T) {
	for name, test := range map[string]struct {
		disk    scriptedDisk
		median  float64
		warning string
	}{
		"fast":          {scriptedDisk{delays: []int{2}}, 2, ""},
		"two outliers":  {scriptedDisk{delays: []int{900, 1, 900, 3, 2}}, 3, ""},
		"slow":          {scriptedDisk{delays: []int{120}}, 120, "an fsync takes 120ms"},
		"very slow":     {scriptedDisk{delays: []int{1000}}, 1000, "an fsync takes 1s"},
		"hung":          {scriptedDisk{delays: []int{60_000}}, 0, "hangs"},
		"broken":        {scriptedDisk{delays: []int{1}, err: syscall.EIO}, 0, "cannot be written"},
		"no permission": {scriptedDisk{delays: []int{1}, err: os.ErrPermission}, 0, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := doctor{config: &config.Config{}, disk: hostDisk{&test.disk}}
			d.config.Cluster.DataDirectory = t.TempDir()
			d.checkFsync(t.Context())
			if (d.fsync == nil) != (test.median == 0) || (d.fsync != nil && d.fsync.Milliseconds != test.median) {
				t.Errorf("%s: measured %+v", name, d.fsync)
			}
			if (len(d.warnings) == 0) != (test.warning == "") || !strings.Contains(fmt.Sprint(d.warnings), test.warning) {
				t.Errorf("%s: warnings %v", name, d.warnings)
			}
			time.Sleep(time.Hour)
			if left, err := os.ReadDir(d.config.Cluster.DataDirectory); err != nil || len(left) > 0 {
				t.Errorf("%s: left behind %v, %v", name, left, err)
			}
		})
	}
}
