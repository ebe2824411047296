package server

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
)

// I38. The machine's clock is a day slow, and a token expires after an hour.
func TestRestartContinuesFromTheLastStopOrExpiry(t *testing.T) {
	type save struct {
		at    time.Duration
		stops bool
	}
	for name, test := range map[string]struct {
		saves []save
		want  time.Duration
	}{
		"a crash before the expiry": {[]save{{at: time.Hour - time.Millisecond}}, 0},
		"a crash at the expiry":     {[]save{{at: time.Hour}}, time.Hour},
		"a crash long after it":     {[]save{{at: time.Hour}, {at: 2 * time.Hour}}, time.Hour},
		"a stop before the expiry":  {[]save{{time.Minute, true}}, time.Minute},
		"a stop after it":           {[]save{{at: time.Hour}, {2 * time.Hour, true}}, 2 * time.Hour},
	} {
		cluster := admintest.New(t)
		createToken(cluster, admintest.Epoch.Add(time.Hour))
		path := filepath.Join(t.TempDir(), "credentials.json")
		started := admintest.Epoch.Add(-24 * time.Hour)
		machine := started
		c := openStore(cluster.Store(), path, &machine, new(true))
		c.clock.Set(admintest.Epoch.UnixMilli())
		c.save(true, false)
		for _, s := range test.saves {
			machine = started.Add(s.at)
			c.save(!s.stops, s.stops)
		}
		for restart := 1; restart <= 2; restart++ { // without a leader
			c = openStore(fsm.NewStore(fsm.New()), path, &machine, new(false))
			if got := c.clock.Latest().Sub(admintest.Epoch); got != test.want {
				t.Errorf("%s: restart %d continues at %v, want %v", name, restart, got, test.want)
			}
			c.save(false, true)
		}
	}
}
