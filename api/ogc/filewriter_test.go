package ogc

import (
	"bytes"
	"net/http"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestGeoPackageDoesNotCallLocalTimesUTC(t *testing.T) {
	const event = `{"type":"Feature","id":1,"properties":{"at":"2030-06-01T19:00:00"},"geometry":{"type":"Point","coordinates":[139,35]}}`
	for dialect, wantUTC := range map[model.Dialect]bool{10: true, 11: false} {
		b := fileBench(t, nil)
		b.publish(event, func(m *model.Model) {
			for i := range m.DataSources {
				m.DataSources[i].Dialect = dialect
			}
			m.Services[0].Layers[0].Properties = []model.Property{{Name: "at", Type: "datetime"}}
		})
		file := b.get(bothFiles[0]).expect(t, http.StatusOK, cacheable).body
		_, rest, found := bytes.Cut(file, []byte("2030-06-01T19:00:00"))
		if !found || bytes.HasPrefix(rest, []byte(".000Z")) != wantUTC {
			t.Errorf("in dialect %d, the time ends with %.5q", dialect, rest)
		}
	}
}

func TestSimultaneousFilesShareTheFreeSpace(t *testing.T) {
	c := newCapacity(Config{FreeBytes: func() int64 { return diskReserve + 1000 }})
	first, release := c.reserveRoom(200)
	second, _ := c.reserveRoom(900)
	release()
	third, _ := c.reserveRoom(900)
	if first != 200 || second != 400 || third != 300 {
		t.Errorf("the files get %d, %d and %d bytes", first, second, third)
	}
}
