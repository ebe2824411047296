package notify

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"mime"
	"net"
	"net/http/httptest"
	"net/mail"
	netsmtp "net/smtp"
	"strings"
	"sync"
	"testing"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// postOffice is an SMTP server that asks for a login, and keeps the mails that
// it gets.
type postOffice struct {
	mu    sync.Mutex
	mails []string
	to    []string
}

func (p *postOffice) AuthMechanisms() []string { return []string{sasl.Plain} }

func (p *postOffice) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, user, password string) error {
		if user != "honua@example.org" || password != "password" {
			return smtp.ErrAuthFailed
		}
		return nil
	}), nil
}

func (p *postOffice) Mail(string, *smtp.MailOptions) error { return nil }
func (p *postOffice) Reset()                               {}
func (p *postOffice) Logout() error                        { return nil }

func (p *postOffice) Rcpt(to string, _ *smtp.RcptOptions) error {
	if to == "nobody@example.org" {
		return &smtp.SMTPError{Code: 550, Message: "no such user: " + to}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.to = append(p.to, to)
	return nil
}

func (p *postOffice) Data(r io.Reader) error {
	content, err := io.ReadAll(r)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mails = append(p.mails, string(content))
	return err
}

// open starts the server on loopback, with the certificate of package httptest.
func (p *postOffice) open(t *testing.T) (address string, authorities *x509.CertPool) {
	t.Helper()
	pki := httptest.NewTLSServer(nil)
	t.Cleanup(pki.Close)
	authorities = x509.NewCertPool()
	authorities.AddCert(pki.Certificate())
	server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return p, nil }))
	server.ErrorLog = log.New(io.Discard, "", 0)
	server.Domain = "example.org"
	server.TLSConfig = &tls.Config{Certificates: pki.TLS.Certificates, MinVersion: tls.VersionTLS12}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) })
	t.Cleanup(func() {
		_ = server.Close()
		wait.Done(t, serving.Wait)
	})
	return listener.Addr().String(), authorities
}

func TestMail(t *testing.T) {
	office := &postOffice{}
	address, authorities := office.open(t)
	target := func(name string, to ...string) *pb.NotificationValue {
		return &pb.NotificationValue{Name: name, Type: "mail", Server: address, From: "Honua <honua@example.org>", To: to, Secret: "${PASSWORD}"}
	}
	r := newRig(t, target("mail", "gis@example.org", "Ada <ada@example.org>"), target("wrong", "nobody@example.org"), target("some", "nobody@example.org", "gis@example.org"))
	r.config.Authorities = authorities
	r.config.Expand = func(string) (string, error) { return "password", nil }
	id := r.approval()
	r.send("mail")
	r.send("mail")
	if len(office.mails) != 2 || office.to[1] != "ada@example.org" {
		t.Fatalf("%d mails to %q", len(office.mails), office.to)
	}
	var ids []string
	for _, content := range office.mails {
		parsed, err := mail.ReadMessage(strings.NewReader(content))
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, parsed.Header.Get("Message-ID"))
		if parsed.Header.Get("Subject") != "Approval needed: production (add roads)" || !strings.Contains(content, "honua deployment approve "+id) {
			t.Errorf("the mail is %s", content)
		}
	}
	if ids[0] != "<"+r.undelivered("mail")[0].ID+"@example.org>" || ids[0] != ids[1] {
		t.Errorf("the same mail has the ids %q", ids)
	}
	if f := r.fails("wrong"); !f.final || strings.Contains(f.problem, "nobody") {
		t.Errorf("a wrong recipient: %+v", f)
	}
	if f := r.fails("some"); !f.partly || len(office.mails) != 3 || !strings.HasPrefix(f.problem, "1 of 2 recipients did not get it") {
		t.Errorf("a wrong recipient beside another: %+v", f)
	}
	r.config.Authorities = nil
	if f := r.fails("mail"); f.final || f.problem != "the certificate of its server is not trusted" {
		t.Errorf("a server that is not trusted: %+v", f)
	}
	r.config.Authorities = authorities
	r.config.Expand = func(string) (string, error) { return "wrong-password", nil }
	if f := r.fails("mail"); !f.final || strings.Contains(f.problem, "wrong-password") {
		t.Errorf("a wrong password: %+v", f)
	}
}

// Texts from others cannot add headers to a mail.
func TestMailHeadersAreOurs(t *testing.T) {
	from := &mail.Address{Address: "honua@example.org"}
	var to []*mail.Address
	for i := range 50 {
		to = append(to, &mail.Address{Name: "Zoë Straße", Address: fmt.Sprintf("gis%d@example.org", i)})
	}
	content := mailFormat(from, to, &message{id: "i", title: hostile, why: hostile, facts: []fact{{"Reason", hostile}}})
	for text := range strings.SplitSeq(string(content), "\r\n") {
		if len(text) > 78 {
			t.Errorf("a line has %d characters: %s", len(text), text)
		}
	}
	parsed, err := mail.ReadMessage(strings.NewReader(string(content)))
	if err != nil || parsed.Header.Get("Bcc") != "" || len(parsed.Header) != 9 {
		t.Fatalf("%v, %+v", err, parsed.Header)
	}
	if read, err := parsed.Header.AddressList("To"); err != nil || len(read) != len(to) || *read[49] != *to[49] {
		t.Errorf("it is for %v, %v", read, err)
	}
	subject, err := new(mime.WordDecoder).DecodeHeader(parsed.Header.Get("Subject"))
	if err != nil || subject != clip(line(hostile), 200) {
		t.Errorf("its subject is %q, %v", subject, err)
	}
}

// A server that has the whole mail and then closes the connection may have sent it on.
func TestMailThatMayHaveArrived(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	defer wait.Done(t, serving.Wait)
	defer listener.Close()
	serving.Go(func() {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		lines := bufio.NewScanner(conn)
		_, _ = io.WriteString(conn, "220 relay\r\n")
		for lines.Scan() && lines.Text() != "." {
			verb, _, _ := strings.Cut(lines.Text(), " ")
			switch verb {
			case "EHLO", "MAIL", "RCPT":
				_, _ = io.WriteString(conn, "250 ok\r\n")
			case "DATA":
				_, _ = io.WriteString(conn, "354 go on\r\n")
			}
		}
	})
	r := newRig(t, &pb.NotificationValue{Name: "mail", Type: "mail", Server: listener.Addr().String(), From: "honua@example.org", To: []string{"gis@example.org"}, OnUnknown: "skip"})
	r.approval()
	if f := r.fails("mail"); !f.unsure || f.final {
		t.Errorf("%+v", f)
	}
}

// A connection that breaks at one recipient says nothing about this recipient: the whole mail is tried again.
func TestConnectionBreaksAtARecipient(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	defer wait.Done(t, serving.Wait)
	defer listener.Close()
	serving.Go(func() {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		lines := bufio.NewScanner(conn)
		_, _ = io.WriteString(conn, "220 relay\r\n")
		for lines.Scan() && !strings.HasPrefix(lines.Text(), "RCPT") {
			_, _ = io.WriteString(conn, "250 ok\r\n")
		}
	})
	r := newRig(t, &pb.NotificationValue{Name: "mail", Type: "mail", Server: listener.Addr().String(), From: "honua@example.org", To: []string{"a@example.org", "b@example.org"}})
	r.approval()
	if f := r.fails("mail"); f.problem != "it closed the connection" || f.partly || f.final {
		t.Errorf("%+v", f)
	}
}

// relay is a mail relay on loopback that knows only EHLO. It gives each answer to the greeting that answers has for its name,
// and hangs up after a refusal. It returns its address and the names that it was told.
func relay(t *testing.T, answers func(name string) string) (address string, told func() []string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	var names []string
	serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			lines := bufio.NewScanner(conn)
			_, _ = io.WriteString(conn, "220 relay\r\n")
			for lines.Scan() {
				verb, name, _ := strings.Cut(lines.Text(), " ")
				if verb != "EHLO" {
					_, _ = io.WriteString(conn, "502 5.5.1 not here\r\n")
					continue
				}
				names = append(names, name)
				answer := answers(name)
				_, _ = io.WriteString(conn, answer+"\r\n")
				if !strings.HasPrefix(answer, "250") {
					break
				}
			}
			_ = conn.Close()
		}
	})
	stop := sync.OnceFunc(func() {
		_ = listener.Close()
		wait.Done(t, serving.Wait)
	})
	t.Cleanup(stop)
	return listener.Addr().String(), func() []string { stop(); return names }
}

// Relays refuse some greetings, and hang up. The problem says so, and does not blame encryption.
func TestRefusedGreeting(t *testing.T) {
	address, told := relay(t, func(string) string { return "421 4.7.0 Try again later, closing connection. (EHLO)" })
	r := newRig(t, &pb.NotificationValue{Name: "mail", Type: "mail", Server: address, From: "Honua <honua@straße.example.org>", To: []string{"gis@example.org"}})
	r.approval()
	if f := r.fails("mail"); f.problem != "its server refuses the greeting with code 421 (4.7.0)" || f.final {
		t.Errorf("%+v", f)
	}
	if names := told(); len(names) != 1 || names[0] != "xn--strae-oqa.example.org" {
		t.Errorf("it introduced itself as %q", names)
	}
}

// A server without logins is named as such, so that nobody looks for a wrong password.
func TestMailServerWithoutLogins(t *testing.T) {
	address, _ := relay(t, func(string) string { return "250 relay" })
	r := newRig(t, &pb.NotificationValue{Name: "mail", Type: "mail", Server: address, From: "honua@example.org", To: []string{"gis@example.org"}, Secret: "${PASSWORD}"})
	r.approval()
	if f := r.fails("mail"); !strings.HasPrefix(f.problem, "its server offers no login") {
		t.Errorf("%+v", f)
	}
}

// A password goes in the clear only to this machine itself.
func TestNoPasswordInTheClear(t *testing.T) {
	for host, want := range map[string]bool{"localhost": true, "127.0.0.1": true, "mail.example.org": false} {
		_, _, err := (&mailLogin{user: "u", password: "p", host: host}).Start(&netsmtp.ServerInfo{Name: host, Auth: []string{"PLAIN"}})
		if (err == nil) != want || (!want && !strings.Contains(err.Error(), "STARTTLS")) {
			t.Errorf("%s: %v", host, err)
		}
	}
}

// address is a connection that only has addresses.
type address struct {
	net.Conn
	remote net.Addr
}

func (a address) RemoteAddr() net.Addr { return a.remote }

// Only a server on this machine may offer no encryption.
func TestServersOnThisMachine(t *testing.T) {
	for want, remotes := range map[bool][]net.Addr{
		true:  {&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}, &net.TCPAddr{IP: net.IPv6loopback}},
		false: {&net.TCPAddr{IP: net.IPv4(192, 0, 2, 7)}, &net.UnixAddr{Name: "/run/mail"}},
	} {
		for _, remote := range remotes {
			if got := onThisMachine(address{remote: remote}); got != want {
				t.Errorf("%s on this machine: %v", remote, got)
			}
		}
	}
}
