package admission

import "testing"

func TestWhichResourcesAreBusy(t *testing.T) {
	for name, c := range map[string]struct {
		requests map[string]int
		busy     bool
	}{
		"a single request":       {map[string]int{"layer": 1}, false},
		"the only crowd":         {map[string]int{"layer": 64}, true},
		"one of several crowds":  {map[string]int{"layer": 12, "parcels": 20, "streets": 32}, true},
		"one map beside a crowd": {map[string]int{"layer": 6, "parcels": 64}, false},
	} {
		t.Run(name, func(t *testing.T) {
			var d demand
			for resource, count := range c.requests {
				d.add(resource, count)
			}
			if got := d.isBusy("layer"); got != c.busy {
				t.Errorf("isBusy = %t, want %t", got, c.busy)
			}
			for resource, count := range c.requests {
				d.add(resource, -count)
			}
			if len(d.requests) != 0 || d.total != 0 {
				t.Errorf("after the last request, it still counts %v, and %d in total", d.requests, d.total)
			}
		})
	}
}
