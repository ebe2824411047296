package connlimit

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"time"
)

func unwrap(c net.Conn) (*conn, bool) {
	if encrypted, ok := c.(*tls.Conn); ok {
		c = encrypted.NetConn()
	}
	limited, ok := c.(*conn)
	return limited, ok
}

// ConnState is the hook of an http.Server that tells a Listener which connections are idle.
func ConnState(c net.Conn, state http.ConnState) {
	limited, ok := unwrap(c)
	switch {
	case !ok:
	case state == http.StateIdle:
		limited.idleSince.Store(max(1, int64(time.Since(limited.opened))))
	default:
		limited.idleSince.Store(0)
	}
}

type listenerKey struct{}

// ConnContext is the hook of an http.Server that Crowded needs.
func ConnContext(ctx context.Context, c net.Conn) context.Context {
	if limited, ok := unwrap(c); ok {
		return context.WithValue(ctx, listenerKey{}, limited.listener)
	}
	return ctx
}

// Crowded reports whether the listener that accepted a request has used seven eighths of its slots. The response should
// then close its connection.
func Crowded(ctx context.Context) bool {
	l, ok := ctx.Value(listenerKey{}).(*Listener)
	return ok && 8*len(l.slots) > 7*cap(l.slots)
}
