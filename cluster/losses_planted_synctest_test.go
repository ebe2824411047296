//go:build !quickrace

package cluster

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// A disk that reports writes as safe too early loses acknowledged commands or votes, and the checks of TestLeaderLosses
// find that.
func TestLeaderLossesFindALyingDisk(t *testing.T) {
	seed.LogCommand(t)
	var found atomic.Int64
	t.Run("runs", func(t *testing.T) {
		for seed := uint64(1); seed <= 4; seed++ {
			t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
				faults := newFaultLog(t)
				bubble(t, func(l *lab) {
					p := profile{seed: seed, voters: 3, snapshotThreshold: 40, trailingLogs: 10, snapshotInterval: time.Second}
					p.leaderFaults = []fault[machineFault]{{"crash", 1, (*lossRun).crashLeader}, {"power cut", 1, (*lossRun).cutAllPower}}
					r := newLossRun(l, p, faults)
					r.planted = true
					for _, m := range r.machines {
						m.disk.lies = true
					}
					r.play(20, r.playRound)
					if r.broken != "" {
						t.Log(r.broken)
						found.Add(1)
					}
				})
			})
		}
	})
	if found.Load() == 0 {
		t.Error("not found")
	}
}
