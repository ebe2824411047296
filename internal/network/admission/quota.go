package admission

import "sync"

// Quota counts the bytes that a node holds for its clients. One client may use half of them.
type Quota struct {
	limit int64

	mu      sync.Mutex
	used    int64
	clients map[string]int64
}

// NewQuota returns a quota of limit bytes.
func NewQuota(limit int64) *Quota { return &Quota{limit: limit, clients: make(map[string]int64)} }

// Take counts size bytes for a client, unless the quota or the client's share is used up. The last bytes that are taken
// may exceed both, so that an idle node refuses nothing for its size.
func (q *Quota) Take(client string, size int64) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.used >= q.limit || q.clients[client] >= q.limit/2 {
		return false
	}
	q.add(client, size)
	return true
}

// Return gives back bytes that were taken.
func (q *Quota) Return(client string, size int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.add(client, -size)
}

func (q *Quota) add(client string, size int64) {
	q.used += size
	q.clients[client] += size
	if q.clients[client] == 0 {
		delete(q.clients, client)
	}
}
