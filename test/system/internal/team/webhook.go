//go:build system

package team

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"sync"
)

// Notification has the fields of a webhook's payload that tests check.
type Notification struct {
	Type string `json:"type"`
	Data struct {
		ID          string   `json:"id"`
		Environment string   `json:"environment"`
		Layers      []string `json:"layers"`
		Features    string   `json:"features"`
		Message     string   `json:"message"`
	} `json:"data"`
}

// webhook stores received notifications, keyed by id. That drops duplicates, which the cluster may send after a
// test has killed the leader.
type webhook struct {
	mu   sync.Mutex
	byID map[string]Notification
}

func newWebhook() *webhook { return &webhook{byID: map[string]Notification{}} }

func (w *webhook) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var notification Notification
	if json.NewDecoder(r.Body).Decode(&notification) != nil {
		return // the sending node was killed during the request
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.byID[notification.Data.ID] = notification
}

func (w *webhook) received() []Notification {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Collect(maps.Values(w.byID))
}
