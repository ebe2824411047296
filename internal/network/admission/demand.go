package admission

import "sync"

// demand counts the requests in progress for each resource, whether they are working or waiting. The zero value is ready to use.
type demand struct {
	mu       sync.Mutex
	requests map[string]int
	total    int
}

func (d *demand) add(resource string, delta int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.requests == nil {
		d.requests = map[string]int{}
	}
	d.total += delta
	d.requests[resource] += delta
	if d.requests[resource] == 0 {
		delete(d.requests, resource)
	}
}

// isBusy reports whether a resource has several requests, and more than half as many as the average resource.
func (d *demand) isBusy(resource string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	requests := d.requests[resource]
	return requests > 1 && 2*requests*len(d.requests) > d.total
}
