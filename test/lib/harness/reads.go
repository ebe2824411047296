//go:build unix

package harness

import (
	"fmt"
	"net/http"
	"slices"
	"time"
)

// read is the result of reading a layer. Its code is 0 if the connection failed.
type read struct {
	at     time.Time
	code   int
	digest string
	detail string
}

// deniesLayer reports whether the response shows that the layer was removed or made private. A 401 counts whatever its
// digest is, because a layer stays private after a rollback to a version in which it was public.
func (r read) deniesLayer(servedDigest string) bool {
	isRemoved := r.code == http.StatusNotFound && r.digest != "" && r.digest != servedDigest
	return isRemoved || r.code == http.StatusUnauthorized
}

// layerReads follows the layers of one environment on one process.
type layerReads struct {
	round  []string
	served map[string]*servedLayer
}

// servedLayer is a layer that was read, and that no other version has denied since.
type servedLayer struct {
	digest   string
	failures []read
}

func (l *layerReads) roundIsOver() bool { return len(l.round) == 0 }

// beginRound queues the listed layers, and those that were served and are missing from the list.
func (l *layerReads) beginRound(listed []string) {
	l.round = slices.Clone(listed)
	for id := range l.served {
		if !slices.Contains(listed, id) {
			l.round = append(l.round, id)
		}
	}
}

func (l *layerReads) next() (id string, ok bool) {
	if l.roundIsOver() {
		return "", false
	}
	id = l.round[0]
	l.round = l.round[1:]
	return id, true
}

// record returns an error if a layer is served again after reads that failed, and no version in between has denied it.
func (l *layerReads) record(id string, r read) error {
	known := l.served[id]
	switch {
	case r.code == http.StatusOK:
		if l.served == nil {
			l.served = map[string]*servedLayer{}
		}
		l.served[id] = &servedLayer{digest: r.digest}
		return known.outage()
	case known == nil:
	case r.deniesLayer(known.digest):
		delete(l.served, id)
	default:
		known.failures = append(known.failures, r)
	}
	return nil
}

// excuse ignores the failures of a layer until it is served again, because its node gets no readers. Otherwise a read that
// fails just before the node becomes ready would count.
func (l *layerReads) excuse(id string) {
	if known := l.served[id]; known != nil && len(known.failures) == 0 {
		delete(l.served, id)
	}
}

// outage describes the failed reads, or is nil. s may be nil.
func (s *servedLayer) outage() error {
	if s == nil || len(s.failures) == 0 {
		return nil
	}
	first := s.failures[0]
	return fmt.Errorf("%d reads failed, although the layer was served before and after; the first at %s, with status %d: %s",
		len(s.failures), first.at.UTC().Format("15:04:05.000"), first.code, first.detail)
}
