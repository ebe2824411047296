package objectstore

import (
	"errors"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestConnectionEndsWhenItHangsButNotWhenItIsSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, store := net.Pipe()
		conn := idleConn{client}
		const taken = 5
		go func() {
			for range taken {
				time.Sleep(idleTimeout / 2)
				_, _ = store.Read(make([]byte, 1))
			}
		}()
		response := make(chan error, 1)
		go func() {
			_, err := conn.Read(make([]byte, 1))
			response <- err
		}()
		for i := range taken {
			if _, err := conn.Write([]byte{0}); err != nil || len(response) > 0 {
				t.Fatalf("write %d: %v; the wait for the response has ended: %t", i, err, len(response) > 0)
			}
		}
		if _, err := conn.Write([]byte{0}); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("a write that nobody takes: %v", err)
		}
	})
}
