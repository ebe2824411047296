package handover

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
)

func TestSustainedWriteIgnoresBursts(t *testing.T) {
	for name, c := range map[string]struct {
		latency storage.Latency
		want    time.Duration
	}{
		"fast":                       {storage.Latency{Last: milli, Min: milli}, 0},
		"a burst of slow writes":     {storage.Latency{Last: 300 * milli, Min: 200 * milli, SlowFor: time.Second}, 0},
		"two slow writes, far apart": {storage.Latency{Last: 300 * milli, Min: milli, SlowFor: time.Minute}, 0},
		"a short stall":              {storage.Latency{Last: milli, Pending: 2 * time.Second}, 0},
		"slow for the period":        {storage.Latency{Last: 900 * milli, Min: 600 * milli, SlowFor: 3 * time.Second}, 600 * milli},
		"a long stall":               {storage.Latency{Last: milli, Pending: 4 * time.Second}, 4 * time.Second},
		"one very slow write":        {storage.Latency{Last: 5 * time.Second, Min: milli, SlowFor: 5 * time.Second}, 5 * time.Second},
	} {
		if got := sustainedWrite(c.latency, 3*time.Second); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
