//go:build linux

package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
)

// I3: a voter runs on an older copy of its disk. The only node that knows better is away, and the third voter has been
// down since the copy was made.
func TestOlderCopyNeedsAWitnessThatKnowsIt(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		reverted := l.followers()[0]
		down := l.followers()[1]
		l.halt(reverted, down)
		saved := filepath.Join(l.dir, "copy")
		copyDirectory(l.t, reverted.cfg.DataDirectory, saved)
		l.settle(reverted.start())
		leader.mustPropose("acknowledged")
		time.Sleep(time.Minute)
		l.halt(leader, reverted)
		copyDirectory(l.t, saved, reverted.cfg.DataDirectory)
		reverted.start()
		if _, err := down.start().linear(time.Minute); !errors.Is(err, ErrNoLeader) {
			l.t.Errorf("a read without the acknowledged change: %v", err)
		}
		reverted.says("this data directory was copied or restored", "start all other voters")
		leader.start()
		l.eventually(time.Minute, "the copy is refused", func() bool { return errors.Is(reverted.ended(), errOldDisk) })
	})
}

// moveDirectory copies the data directory of a stopped node, and uses the copy from then on.
func (m *machine) moveDirectory() {
	moved := m.cfg.DataDirectory + "-moved"
	copyDirectory(m.lab.t, m.cfg.DataDirectory, moved)
	m.cfg.DataDirectory = moved
}

func TestMovedDirectoriesTakePart(t *testing.T) {
	for name, moved := range map[string]int{"one": 1, "a majority": 2, "all": 3} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				ms := l.three()
				l.halt(ms[:]...)
				for _, m := range ms[:moved] {
					m.moveDirectory()
				}
				l.settle(ms[0].start(), ms[1].start(), ms[2].start())

				l.halt(ms[:]...) // once confirmed, they are no copies any more
				l.settle(ms[0].start(), ms[1].start())
			})
		})
	}
}

func TestOperatorAcceptsACopyWithoutTheLostVoter(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		l.halt(ms[:]...)
		ms[0].moveDirectory()
		ms[0].start()
		ms[1].start()
		origin := filepath.Join(ms[0].cfg.DataDirectory, identity.OriginFile)
		ms[0].says("delete " + origin)
		ms[0].kill()
		if err := os.Remove(origin); err != nil {
			l.t.Fatal(err)
		}
		l.settle(ms[0].start(), ms[1])
	})
}
