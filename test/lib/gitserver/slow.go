package gitserver

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"time"
)

// dripPause is what Drip waits after each byte.
const dripPause = 100 * time.Millisecond

// Drip answers properly, but one byte at a time. Something always arrives, and the whole answer never arrives in
// time.
func Drip() Behaviour {
	return recorded(func(w http.ResponseWriter, r *http.Request, body []byte, closing <-chan struct{}) {
		for _, b := range body {
			if _, err := w.Write([]byte{b}); err != nil {
				return
			}
			flush(w)
			if !waits(r, closing, dripPause) {
				return
			}
		}
	})
}

// Stall sends the beginning of the proper answer, and then nothing until the client goes away or the server ends.
func Stall(after int) Behaviour {
	return recorded(func(w http.ResponseWriter, r *http.Request, body []byte, closing <-chan struct{}) {
		_, _ = w.Write(body[:min(after, len(body))])
		flush(w)
		select {
		case <-r.Context().Done():
		case <-closing:
		}
	})
}

// HoldObject delays each request that asks for an object by name, as a client of a server with filters does for a file, until
// release is closed. It calls held for each of them. Other requests are answered at once.
func HoldObject(name string, held func(), release <-chan struct{}) Behaviour {
	return func(w http.ResponseWriter, r *http.Request, normal http.Handler, closing <-chan struct{}) {
		request, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if bytes.Contains(request, []byte("want "+name)) {
			held()
			select {
			case <-release:
			case <-r.Context().Done():
				return
			case <-closing:
				return
			}
		}
		r.Body = io.NopCloser(bytes.NewReader(request))
		r.ContentLength = int64(len(request))
		normal.ServeHTTP(w, r)
	}
}

// Prefix sends a text before the answer of another behaviour.
func Prefix(text string, then Behaviour) Behaviour {
	return func(w http.ResponseWriter, r *http.Request, normal http.Handler, closing <-chan struct{}) {
		w.Header().Set("Content-Type", contentType(r))
		_, _ = io.WriteString(w, text)
		then(w, r, normal, closing)
	}
}

// recorded writes the header of the proper answer, and lets answer write its content.
func recorded(answer func(w http.ResponseWriter, r *http.Request, body []byte, closing <-chan struct{})) Behaviour {
	return func(w http.ResponseWriter, r *http.Request, normal http.Handler, closing <-chan struct{}) {
		whole := httptest.NewRecorder()
		normal.ServeHTTP(whole, r)
		for name, values := range whole.Header() {
			if name != "Content-Length" {
				w.Header()[name] = values
			}
		}
		w.WriteHeader(whole.Code)
		answer(w, r, whole.Body.Bytes(), closing)
	}
}

func flush(w http.ResponseWriter) {
	if f, ok := w.(http.Flusher); ok {
		f.Flush()
	}
}

func waits(r *http.Request, closing <-chan struct{}, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-r.Context().Done():
	case <-closing:
	}
	return false
}

// Delay answers each request properly, after a latency.
func Delay(latency time.Duration) Behaviour {
	return func(w http.ResponseWriter, r *http.Request, normal http.Handler, closing <-chan struct{}) {
		select {
		case <-time.After(latency):
			normal.ServeHTTP(w, r)
		case <-r.Context().Done():
		case <-closing:
		}
	}
}
