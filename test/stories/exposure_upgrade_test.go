//go:build oldreleases

package stories

import (
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A cluster of 0.4.0 splits a public layer into an extract and a private whole, and makes another layer private. Nothing of
// that becomes public through the upgrade, a rollback to a version of 0.4.0, or a restore of its backup.
func TestNothingBecomesPublicAcrossTheUpgrade(t *testing.T) {
	t.Parallel()
	for _, back := range []string{"rollback", "deployment and rollback", "restore"} {
		t.Run(back, func(t *testing.T) {
			t.Parallel()
			x := newExposureStory(t, 1, harness.Options{Nodes: 1, Program: released.Binary(t, released.Fourth)})
			x.inspect = func(*pb.Environment) {} // the plans are those of 0.4.0
			split := x.firstTown()
			split.Gate = false
			open := split.clone()
			delete(open.Layers, "homes-all")
			open.Layers["homes"], open.Layers["wells"].Private = &exposedLayer{Dataset: "homes", Service: "city"}, false
			x.begin(open)
			first, backup := x.await(production, false).GetActiveDeploymentId(), filepath.Join(t.TempDir(), "open.snap")
			x.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)
			x.deploy(split)
			x.createReaders()

			n := x.Nodes[0]
			n.Stop()
			n.Use(harness.Binary(t))
			n.Start()
			x.servesToThePublic("after the restart", split, "homes", trails)
			harness.Eventually(t, harness.StartWithin, func() error {
				if r := x.CLI("cluster", "finish-upgrade"); r.Code != 0 {
					return fmt.Errorf("%s", r.Err)
				}
				return nil
			})
			x.poll()
			if e := x.await(production, false); e.GetActivationIndex() != 2 || len(e.GetWaiting()) > 0 {
				t.Fatalf("the upgrade deploys something: %v", e)
			}
			x.servesToThePublic("after the upgrade", split, "homes", trails)

			switch back {
			case "restore":
				x.CLI("cluster", "snapshot", "restore", backup, "--reason", "a test", "--yes").Expect(t, 0)
			case "deployment and rollback":
				withoutWhole := split.clone()
				delete(withoutWhole.Layers, "homes-all")
				x.deploy(withoutWhole)
				x.servesToThePublic("without the whole", split, "homes", trails)
				fallthrough
			default:
				says(t, x.CLI("deployment", "rollback", "-e", production, "--to", first, "--reason", "a test"), 0, "kept private", "homes, wells")
			}
			x.servesToThePublic("after going back", open, trails)
		})
	}
}

// deploy brings a town to production.
func (x *exposureStory) deploy(t town) {
	x.commit(t, "change")
	x.poll()
	x.approve()
	x.release()
}

// servesToThePublic checks that the public can read exactly some layers, as a town defines them.
func (x *exposureStory) servesToThePublic(when string, t town, layers ...string) {
	x.t.Helper()
	var crawled reach
	harness.Eventually(x.t, harness.DeployWithin, func() error {
		e, err := x.Environment(production)
		if err == nil {
			crawled, err = x.crawl(e.GetActiveDigest())
		}
		return err
	})
	maps.DeleteFunc(crawled, func(_ string, l layerReach) bool { return l.audience != public })
	want := intended(t)
	maps.DeleteFunc(want, func(id string, _ layerReach) bool { return !slices.Contains(layers, id) })
	if !reflect.DeepEqual(crawled, want) {
		x.t.Fatalf("%s the public reads %v, want %q", when, slices.Sorted(maps.Keys(crawled)), layers)
	}
}
