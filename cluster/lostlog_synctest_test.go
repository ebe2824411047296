package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/diskmon"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
)

// withoutPeers configures a single node that bootstraps a cluster automatically at its first start.
func withoutPeers(c *Config) {
	c.BootstrapExpect = 1
	c.Join = nil
	c.BackupDirectory = "/var/backups/honua"
}

func (m *machine) logFile() string { return filepath.Join(m.cfg.DataDirectory, storage.LogFile) }

func TestNodeThatLostItsLogDoesNotBootstrap(t *testing.T) {
	for name, lose := range map[string]func(*machine){
		"deleted":          func(m *machine) { m.kill(); m.removeLog() },
		"deleted, running": func(m *machine) { m.removeLog(); m.kill() },
		"a snapshot is left": func(m *machine) {
			if err := m.node.compactor.Snapshot(m.lab.t.Context(), 0); err != nil {
				m.lab.t.Fatal(err)
			}
			m.mustPropose("after the snapshot")
			m.kill()
			m.removeLog()
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				m := l.machine("a", withoutPeers).start()
				l.settle(m)
				m.mustPropose("a decision")
				lose(m)
				m.start().staysWithoutCluster("the newest backup in /var/backups/honua")
				m.kill()
				m.start().staysWithoutCluster(filepath.Join(m.cfg.DataDirectory, "new-cluster"))

				l.awaitOneCluster(m.allowBootstrap())
				if m.node.Store().State().Meta().Freeze == nil {
					l.t.Error("the new cluster is not paused")
				}
				if _, lost := identity.LogLost(m.cfg.DataDirectory); lost {
					l.t.Error("the node is still marked")
				}
			})
		})
	}
}

// The node whose name sorts first bootstraps the cluster. If its data directory was wiped, only its peers can tell it
// that a cluster existed before. They do so by reporting that they have lost their Raft logs.
func TestWipedFirstNodeWaitsForPeersThatLostTheirLogs(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		for _, m := range ms {
			m.kill()
			m.removeLog()
		}
		ms[0].wipe()
		for _, m := range ms {
			m.start()
		}
		ms[0].staysWithoutCluster("b has lost its Raft log")
		ms[1].staysWithoutCluster("new-cluster on a")

		ms[0].allowBootstrap()
		l.awaitOneCluster(ms[:]...)
		if l.leader().node.Store().State().Meta().Freeze == nil {
			l.t.Error("the new cluster is not paused")
		}
	})
}

// I3: if the Raft log file is deleted while the node runs, acknowledged commands still survive a restart. That includes
// commands that the node acknowledged between the deletion and its detection.
func TestRunningNodeWritesADeletedLogAgain(t *testing.T) {
	bubble(t, func(l *lab) {
		m := l.machine("a", withoutPeers).start()
		l.settle(m)
		m.removeLog()
		m.mustPropose("before it was noticed")
		time.Sleep(2 * diskmon.CheckInterval)
		m.mustPropose("afterwards")
		if warnings := m.node.Warnings(); len(warnings) != 1 || !strings.Contains(warnings[0], "deleted") {
			l.t.Errorf("the warnings are %q", warnings)
		}
		m.kill()
		l.settle(m.start())
		for _, id := range []string{"before it was noticed", "afterwards"} {
			if m.node.Store().State().Request(id) == nil {
				l.t.Errorf("the command %q is lost", id)
			}
		}
	})
}

func TestRunningNodeLeavesIfItsLogCannotBeKept(t *testing.T) {
	for name, damage := range map[string]func(*machine) error{
		"the directory is emptied": func(m *machine) error {
			return errors.Join(os.Remove(m.logFile()), os.Remove(filepath.Join(m.cfg.DataDirectory, "incarnation")))
		},
		"another file takes its place": func(m *machine) error {
			return errors.Join(os.Rename(m.logFile(), m.logFile()+".moved"), os.WriteFile(m.logFile(), nil, 0o600))
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				m := l.machine("a", withoutPeers, func(c *Config) { c.Outlives = true }).start()
				l.settle(m)
				if err := damage(m); err != nil {
					l.t.Fatal(err)
				}
				time.Sleep(2 * diskmon.CheckInterval)
				if _, err := m.propose(time.Second, poll("too late")); err == nil {
					l.t.Error("I3: a command was acknowledged that a restart would not find")
				}
				if err := m.stop(); !errors.Is(err, ErrDiskFailed) {
					l.t.Errorf("the node ended with %v", err)
				}
			})
		})
	}
}
