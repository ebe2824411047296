package webhook

import (
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/honua-io/honua-gitops/internal/network/remote"
)

// Limits bound the number of deliveries.
type Limits struct {
	// SourceRate and SourceBurst limit the deliveries from one address, valid or not: each second, and at once.
	SourceRate  float64
	SourceBurst int
	// AcceptedRate and AcceptedBurst limit the deliveries that are stored, from all addresses together.
	AcceptedRate  float64
	AcceptedBurst int
	// AtOnce limits the number of bodies that are read at the same time. Each is limited to maxBodyBytes.
	AtOnce int
}

// defaultLimits returns limits that a busy repository does not reach. One
// stored delivery a second is 86,400 a day. That is less than the number of
// requests that the state machine remembers, so that webhooks do not push out
// the requests of operators.
func defaultLimits() Limits {
	return Limits{SourceRate: 5, SourceBurst: 60, AcceptedRate: 1, AcceptedBurst: 120, AtOnce: 16}
}

func (l Limits) accepted() *rate.Limiter {
	return rate.NewLimiter(rate.Limit(l.AcceptedRate), l.AcceptedBurst)
}

const (
	// maxSources is the number of addresses with a limit of their own. All others share one.
	maxSources = 4096
	// forgetEvery is the least time between two searches for old addresses,
	// because a search for each delivery would take too long.
	forgetEvery = time.Second
)

// sources limits each address by itself.
type sources struct {
	limits Limits

	mu     sync.Mutex
	known  map[string]*rate.Limiter
	others *rate.Limiter
	// looked is the time of the last search for old addresses.
	looked time.Time
}

func newSources(l Limits) *sources {
	s := &sources{limits: l, known: map[string]*rate.Limiter{}}
	s.others = s.fresh()
	return s
}

func (s *sources) fresh() *rate.Limiter {
	return rate.NewLimiter(rate.Limit(s.limits.SourceRate), s.limits.SourceBurst)
}

// allow reports whether an address may send one more.
func (s *sources) allow(address string, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := remote.Client(address)
	limiter := s.known[key]
	if limiter == nil {
		if len(s.known) >= maxSources {
			s.forget(now)
		}
		if len(s.known) >= maxSources {
			return s.others.AllowN(now, 1)
		}
		limiter = s.fresh()
		s.known[key] = limiter
	}
	return limiter.AllowN(now, 1)
}

// forget drops addresses that have sent nothing for so long that their limit is full again.
func (s *sources) forget(now time.Time) {
	if now.Sub(s.looked) < forgetEvery {
		return
	}
	s.looked = now
	for key, limiter := range s.known {
		if limiter.TokensAt(now) >= float64(s.limits.SourceBurst) {
			delete(s.known, key)
		}
	}
}
