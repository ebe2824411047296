package security

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// parrot is a target of notifications over HTTP and SMTP. It refuses everybody, and its answers repeat what it
// received.
type parrot struct {
	// web and post are its addresses.
	web, post string
	mu        sync.Mutex
	heard     strings.Builder
}

func newParrot(t *testing.T) *parrot {
	t.Helper()
	p := &parrot{}
	web := httptest.NewServer(p)
	t.Cleanup(web.Close)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	post := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return &conversation{parrot: p}, nil }))
	post.AllowInsecureAuth = true
	post.ErrorLog = log.New(io.Discard, "", 0)
	var serving sync.WaitGroup
	serving.Go(func() { _ = post.Serve(listener) })
	t.Cleanup(func() {
		_ = post.Close()
		wait.Done(t, serving.Wait)
	})
	p.web = web.URL
	p.post = listener.Addr().String()
	return p
}

func (p *parrot) hear(text string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.heard.WriteString(text + "\n")
	return text
}

func (p *parrot) has(text string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.Contains(p.heard.String(), text)
}

func (p *parrot) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	http.Error(w, p.hear(fmt.Sprint(r.URL, r.Header)), http.StatusForbidden)
}

// conversation is one SMTP connection. Every login fails.
type conversation struct {
	smtp.Session
	*parrot
}

func (c *conversation) AuthMechanisms() []string { return []string{sasl.Plain} }
func (c *conversation) Reset()                   {}
func (c *conversation) Logout() error            { return nil }

func (c *conversation) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, user, password string) error {
		return errors.New(c.hear(user + " may not log in with " + password))
	}), nil
}
