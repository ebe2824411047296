package cluster

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
)

// After a majority is lost, the cluster continues with one remaining node, and the others join it with empty disks.
func TestRecoverFromALostMajority(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		l.leader().mustPropose("kept")
		l.eventually(5*time.Second, "all have it", func() bool {
			return ms[0].node.Store().State().Index() == l.leader().node.Store().State().Index()
		})
		want := ms[0].node.Store().State()
		for _, m := range ms {
			m.kill()
		}
		log := slog.New(slog.DiscardHandler)
		plan, err := PlanRecovery("a", ms[0].cfg.DataDirectory, log)
		if err != nil || len(plan.Before) != 3 || plan.ClusterID != want.Meta().ClusterID {
			t.Fatalf("%+v, %v", plan, err)
		}
		done, err := Recover("a", ms[0].cfg.DataDirectory, ms[0].cfg.RaftAdvertise, log)
		if err != nil || done.AppliedIndex < want.Index() || done.ClusterID != want.Meta().ClusterID {
			t.Fatalf("%+v, %v", done, err)
		}
		ms[0].start()
		l.settle(ms[0])
		ms[0].mustPropose("alone")
		for _, m := range ms[1:] {
			m.wipe()
			m.start()
		}
		l.settle(ms[:]...)
		l.eventually(time.Minute, "three voters", func() bool {
			return ms[0].suffrage("b") == "voter" && ms[0].suffrage("c") == "voter"
		})
		if _, err := PlanRecovery("a", filepath.Join(l.dir, "nobody"), log); !errors.Is(err, ErrDataDirectory) {
			t.Errorf("an empty directory: %v", err)
		}
	})
}

func TestRecoveryOfOneNode(t *testing.T) {
	bubble(t, func(l *lab) {
		m := l.machine("a", func(c *Config) {
			c.BootstrapExpect = 1
			c.Join = nil
		}).start()
		l.settle(m)
		m.kill()
		if err := CheckRecovery(l.t.Context(), m.cfg); !errors.Is(err, ErrRecoveryNotNeeded) || !strings.Contains(err.Error(), "its only voter") {
			l.t.Errorf("%v", err)
		}
	})
}

func TestRejoinArchivesADamagedLog(t *testing.T) {
	directory := t.TempDir()
	_, err := identity.Open(directory, false)
	if err = errors.Join(err, os.WriteFile(filepath.Join(directory, storage.LogFile), bytes.Repeat([]byte("damage"), 1<<14), 0o600)); err != nil {
		t.Fatal(err)
	}
	archive, err := Rejoin(directory, slog.New(slog.DiscardHandler))
	if _, missing := os.Stat(filepath.Join(archive, storage.LogFile)); err != nil || missing != nil {
		t.Errorf("%v, %v", err, missing)
	}
}

func TestPlanOfARecovery(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		term := l.leader().node.leading.Load().Number
		index := ms[0].mustPropose("first").Index
		time.Sleep(time.Second)
		l.halt(ms[:]...)
		plan, err := PlanRecovery("a", ms[0].cfg.DataDirectory, l.logger())
		if err != nil || plan.LastTerm < term || plan.LastIndex < index || !slices.Contains(plan.Before, Server{"b", "10.0.0.2:7701", true}) {
			l.t.Errorf("%+v, %v", plan, err)
		}
	})
}
