package memnet

import (
	"errors"
	"math/rand/v2"
	"time"
)

// ErrReset says that the network has broken a connection.
var ErrReset = errors.New("memnet: connection reset")

// Weather is how the network behaves between hosts that are not cut off. With
// the zero Weather nothing is delayed or lost.
type Weather struct {
	// Random makes the random choices; nil means that nothing is delayed or
	// lost.
	Random *rand.Rand
	// Lag is the longest time that a write to a connection takes.
	Lag time.Duration
	// Reset is the probability that such a write finds the connection broken.
	// Loss and Repeat are the probabilities that a packet is lost, or arrives
	// twice.
	Reset, Loss, Repeat float64
}

// SetWeather changes the weather for everything that is sent from now on.
func (n *Network) SetWeather(w Weather) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.weather = w
}

// Write is one write to a connection.
type Write struct {
	// From and To are IP addresses, and Port is the port that was dialed.
	From, To, Port string
	// Response is set if the writer accepted the connection.
	Response bool
	Data     []byte
}

// SetDelay sets the function that decides how late each write arrives, or removes it if that is nil. The writer does
// not wait, and later writes to the same connection queue up behind a late one, as after lost TCP segments. The function
// runs under the network's lock.
func (n *Network) SetDelay(delay func(Write) time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.delay = delay
}

// stream draws what happens to a write; the network's lock is held.
func (w *Weather) stream() (lag time.Duration, reset bool) {
	if w.Random == nil {
		return 0, false
	}
	if w.Lag > 0 {
		lag = time.Duration(w.Random.Int64N(int64(w.Lag)))
	}
	return lag, w.Random.Float64() < w.Reset
}

// packet draws how many times a packet arrives; the network's lock is held.
func (w *Weather) packet() int {
	switch {
	case w.Random == nil:
		return 1
	case w.Random.Float64() < w.Loss:
		return 0
	case w.Random.Float64() < w.Repeat:
		return 2
	default:
		return 1
	}
}
