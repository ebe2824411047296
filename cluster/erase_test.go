package cluster

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func TestNodeNamesWhereRemovedDataMayRemain(t *testing.T) {
	bubble(t, func(l *lab) {
		m := l.machine("a", func(c *Config) {
			c.BootstrapExpect, c.Join = 1, nil
			c.EraseCopies = func(context.Context) error { return errors.New("in use") }
		}).start()
		l.settle(m)
		for i := range uint64(2) {
			_, hash := dataFile(i, 1)
			l.removeData(hash)
			if places := m.node.RemovedData(); len(places) != 3 {
				l.t.Errorf("before the first try: %q", places)
			}
			time.Sleep(2 * eraseDelay)
			if places := m.node.RemovedData(); i == 0 && (len(places) != 1 || !strings.HasSuffix(places[0], "(in use)")) {
				l.t.Errorf("after the first try: %q", places)
			}
		}
	})
}
