package admission

import "testing"

func TestQuota(t *testing.T) {
	q := NewQuota(10)
	for i, step := range []struct {
		client string
		size   int64 // negative: returned
		taken  bool
	}{
		{"a", 4, true}, {"a", 1, true}, {"a", 1, false}, {"b", 4, true}, {"c", 1, true}, {"c", 1, false},
		{"a", -1, true}, {"a", 100, true}, {"d", 1, false}, {"a", -104, true}, {"b", -4, true}, {"c", -1, true},
	} {
		if step.size < 0 {
			q.Return(step.client, -step.size)
		} else if q.Take(step.client, step.size) != step.taken {
			t.Errorf("step %d: want %+v", i, step)
		}
	}
	if q.used != 0 || len(q.clients) != 0 {
		t.Errorf("%d bytes of %v are left", q.used, q.clients)
	}
}
