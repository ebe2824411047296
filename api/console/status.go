package console

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/honua-io/honua-gitops/api/admin"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// statusInterval is how often a stream checks whether the status of the cluster has changed.
	statusInterval = 3 * time.Second
	// statusAge is how long a status is reused, because each request for it causes work on every node.
	statusAge = 2 * time.Second
)

// statusCache is the newest status of the cluster. All streams of people with the same roles share it.
type statusCache struct {
	byRoles sync.Map // of *cachedStatus
}

type cachedStatus struct {
	mu   sync.Mutex
	at   time.Time
	data []byte // protojson
}

// status returns the status of the nodes in protojson, or nil if it was never known.
func (h *Handler) status(ctx context.Context, identity admin.Identity) []byte {
	cached, _ := h.statuses.byRoles.LoadOrStore(fmt.Sprint(identity.Roles), &cachedStatus{})
	b := cached.(*cachedStatus)
	b.mu.Lock()
	defer b.mu.Unlock()
	if time.Since(b.at) < statusAge {
		return b.data
	}
	answer, err := pb.NewClusterServiceClient(h.config.Conn).GetStatus(ctx, &pb.GetStatusRequest{Consistency: pb.Consistency_CONSISTENCY_STALE})
	if err != nil {
		h.config.Logger.Debug("the status cannot be had", "error", err)
		return b.data
	}
	for _, server := range answer.GetServers() {
		server.Serves = nil // the environments list this already, and it may be long
	}
	data, err := protojson.Marshal(answer)
	if err != nil {
		h.config.Logger.Error("the status cannot be written as JSON", "error", err)
		return b.data
	}
	b.at = time.Now()
	b.data = data
	return data
}

// pumpStatus sends the status whenever it has changed, and ends the stream when the person's credentials are no longer
// accepted.
func (s *stream) pumpStatus(ctx context.Context, to chan<- event) {
	ticker := time.NewTicker(statusInterval)
	defer ticker.Stop()
	var last []byte
	for first := true; ; first = false {
		identity, err := s.h.config.Identify(ctx, s.caller)
		if err != nil {
			pass(ctx, to, event{name: eventSignedOut, data: []byte("{}"), source: -1, last: true})
			return
		}
		e := event{source: -1, present: first}
		if data := s.h.status(ctx, identity); !bytes.Equal(data, last) {
			last = data
			e.name = eventStatus
			e.data = data
		}
		if e.name != "" || e.present {
			pass(ctx, to, e)
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}
