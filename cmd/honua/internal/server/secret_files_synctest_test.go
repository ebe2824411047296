package server

import (
	"io/fs"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/config"
)

func TestHungSecretFileIsNamedAndOpenedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := []config.SecretFile{{Key: "Cluster.GossipKey", Path: "/etc/key"}, {Key: "Password", Path: "/mnt/token"}}
		var opened atomic.Int32
		mounted := make(chan struct{})
		read := func(path string) ([]byte, error) {
			if path == "/etc/key" {
				return nil, fs.ErrPermission
			}
			opened.Add(1)
			<-mounted
			return nil, nil
		}
		var check secretCheck
		for range 30 {
			check.warnings(files, read)
			time.Sleep(time.Second)
		}
		got := strings.Join(check.warnings(files, read), "\n")
		if !strings.Contains(got, "Password hangs: /mnt/token") || opened.Load() != 1 {
			t.Errorf("opened %d times, with the warnings %q", opened.Load(), got)
		}

		close(mounted)
		synctest.Wait()
		if got := check.warnings(files, read); len(got) != 1 || !strings.Contains(got[0], "GossipKey cannot be read") {
			t.Errorf("after the mount has returned: %q", got)
		}
	})
}
