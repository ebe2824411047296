package notify

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"net/smtp"
	"net/textproto"
	"os"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/idna"

	"github.com/honua-io/honua-gitops/fsm"
)

// Mails are sent over SMTP (RFC 5321) with TLS: from the first byte on port 465 (RFC 8314, section 3.3), and by
// STARTTLS on any other. Only a server on this machine may offer no encryption. Messages are plain text, so that
// nothing in them can act as mark-up.

// mail sends a message. If it arrives twice, both copies have the same Message-ID. If the server refuses a recipient,
// the others still get the message.
func (s *sender) mail(ctx context.Context, to *fsm.Notification, m *message) error {
	from, err := mail.ParseAddress(to.From)
	if err != nil {
		return failed("From is not an e-mail address: write honua@example.org")
	}
	host, port, err := net.SplitHostPort(to.Server)
	if err != nil {
		return failed("Server is not a host with a port: write smtp.example.org:587")
	}
	client, err := s.dialMail(ctx, host, port, from)
	if err != nil {
		return err
	}
	defer func() { _ = client.Close() }() // the server has said whether it took the message
	if to.Secret != "" {
		password, err := s.secret("Secret", to.Secret)
		if err != nil {
			return err
		}
		user := to.Username
		if user == "" {
			user = from.Address
		}
		if err := client.Auth(&mailLogin{user: user, password: password, host: host}); err != nil {
			return mailProblem("the login", err)
		}
	}
	if err := client.Mail(from.Address); err != nil {
		return mailProblem("the sender", err)
	}
	if len(to.To) == 0 {
		return failed("To is not set")
	}
	var recipients []*mail.Address
	for _, recipient := range to.To {
		address, err := mail.ParseAddress(recipient)
		if err != nil {
			return failed("To has an entry that is not an e-mail address")
		}
		recipients = append(recipients, address)
	}
	var refused *failure
	accepted := 0
	for _, recipient := range recipients {
		err := client.Rcpt(recipient.Address)
		_, answered := errors.AsType[*textproto.Error](err)
		switch {
		case err == nil:
			accepted++
		case !answered:
			return mailProblem("a recipient", err)
		default:
			refused = mailProblem("a recipient", err)
		}
	}
	if accepted == 0 {
		return refused
	}
	content, err := client.Data()
	if err != nil {
		return mailProblem("the message", err)
	}
	if _, err := content.Write(mailFormat(from, recipients, m)); err != nil {
		return mailProblem("the message", err)
	}
	if err := content.Close(); err != nil {
		f := mailProblem("the message", err)
		_, answered := errors.AsType[*textproto.Error](err)
		f.unsure = !answered // the server has the whole mail, and did not say whether it takes it
		return f
	}
	_ = client.Quit() // it was accepted: what the server says now changes nothing
	if refused != nil {
		return &failure{problem: fmt.Sprintf("%d of %d recipients did not get it: %s", len(recipients)-accepted, len(recipients), refused.problem), partly: true}
	}
	return nil
}

// dialMail connects to a server, introduces itself, and encrypts the connection.
func (s *sender) dialMail(ctx context.Context, host, port string, from *mail.Address) (*smtp.Client, error) {
	config := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12, RootCAs: s.Authorities}
	address := net.JoinHostPort(host, port)
	var conn net.Conn
	var err error
	if port == "465" {
		conn, err = (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", address)
	} else {
		conn, err = (&net.Dialer{}).DialContext(ctx, "tcp", address)
	}
	if err != nil {
		return nil, failed("%s", connectionProblem(err))
	}
	if deadline, ok := ctx.Deadline(); ok {
		if err := conn.SetDeadline(deadline); err != nil {
			return nil, errors.Join(failed("the connection failed"), conn.Close())
		}
	}
	client, err := smtp.NewClient(conn, host)
	if err != nil {
		return nil, errors.Join(mailProblem("the connection", err), conn.Close())
	}
	if err := greet(client, greeting(from, conn)); err != nil {
		return nil, errors.Join(mailProblem("the greeting", err), client.Close())
	}
	if _, encrypted := client.TLSConnectionState(); encrypted {
		return client, nil
	}
	offered, _ := client.Extension("STARTTLS")
	switch {
	case offered:
		err = client.StartTLS(config)
		if err != nil {
			err = mailProblem("encryption", err)
		}
	case !onThisMachine(conn):
		err = failed("its server offers no encryption (STARTTLS)")
	}
	if err != nil {
		return nil, errors.Join(err, client.Close())
	}
	return client, nil
}

// greeting returns the name with which to introduce this node. Relays refuse "localhost" and names that DNS does not know,
// so it is the sender's domain. Without one it is the machine's full name, or its address (RFC 5321, section 4.1.3).
func greeting(from *mail.Address, conn net.Conn) string {
	_, domain, _ := strings.Cut(from.Address, "@")
	if name, err := idna.Lookup.ToASCII(domain); err == nil && strings.Contains(name, ".") {
		return name
	}
	if name, err := os.Hostname(); err == nil && strings.Contains(name, ".") {
		return name
	}
	address, ok := conn.LocalAddr().(*net.TCPAddr)
	switch {
	case !ok:
		return "localhost"
	case address.IP.To4() == nil:
		return "[IPv6:" + address.IP.String() + "]"
	default:
		return "[" + address.IP.String() + "]"
	}
}

// greet introduces this node to a server. The library alone would answer a refusal with an older greeting, and report only
// that the server has closed the connection by then.
func greet(client *smtp.Client, name string) error {
	id, err := client.Text.Cmd("EHLO %s", name)
	if err != nil {
		return err
	}
	client.Text.StartResponse(id)
	_, _, err = client.Text.ReadResponse(250)
	client.Text.EndResponse(id)
	answer, answered := errors.AsType[*textproto.Error](err)
	knowsOnlyHELO := answered && (answer.Code == 500 || answer.Code == 502)
	if err != nil && !knowsOnlyHELO {
		return err
	}
	return client.Hello(name)
}

func onThisMachine(conn net.Conn) bool {
	address, ok := conn.RemoteAddr().(*net.TCPAddr)
	return ok && address.IP.IsLoopback()
}

// enhancedCode matches the code that says more exactly why a server refuses something (RFC 3463), such as 5.7.1.
var enhancedCode = regexp.MustCompile(`^[245]\.\d{1,3}\.\d{1,3}\b`)

// mailProblem names what the server refused. It shows only the codes of the answer, because the text may contain
// addresses.
func mailProblem(what string, err error) *failure {
	known, isKnown := errors.AsType[*failure](err)
	answer, isAnswer := errors.AsType[*textproto.Error](err)
	switch {
	case isKnown:
		return known
	case !isAnswer:
		return failed("%s", connectionProblem(err))
	}
	f := failed("its server refuses %s with code %d", what, answer.Code)
	if exact := enhancedCode.FindString(answer.Msg); exact != "" {
		f.problem += " (" + exact + ")"
	}
	f.final = answer.Code >= 500
	return f
}

// mailLogin logs in with PLAIN (RFC 4616), or with LOGIN if the server knows only that, like some of Microsoft's.
type mailLogin struct{ user, password, host string }

// Start implements smtp.Auth. It never sends a password in the clear over a network.
func (l *mailLogin) Start(server *smtp.ServerInfo) (string, []byte, error) {
	switch {
	case len(server.Auth) == 0:
		return "", nil, failed("its server offers no login: leave Secret out, or use its port for logins, which is 587 or 465 as a rule")
	case !server.TLS && !slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, l.host):
		return "", nil, failed("its server offers no encryption (STARTTLS), without which no password is sent")
	}
	if !slices.Contains(server.Auth, "PLAIN") && slices.Contains(server.Auth, "LOGIN") && server.TLS {
		return "LOGIN", nil, nil
	}
	return smtp.PlainAuth("", l.user, l.password, l.host).Start(server)
}

// Next implements smtp.Auth for LOGIN.
func (l *mailLogin) Next(prompt []byte, more bool) ([]byte, error) {
	switch {
	case !more:
		return nil, nil
	case strings.HasPrefix(strings.ToLower(string(prompt)), "user"):
		return []byte(l.user), nil
	case strings.HasPrefix(strings.ToLower(string(prompt)), "pass"):
		return []byte(l.password), nil
	default:
		return nil, errors.New("the server asks for what is not known")
	}
}

// mailFormat writes a message in the format of RFC 5322.
func mailFormat(from *mail.Address, to []*mail.Address, m *message) []byte {
	var b bytes.Buffer
	_, domain, _ := strings.Cut(from.Address, "@")
	var recipients []string
	for _, recipient := range to {
		recipients = append(recipients, recipient.String())
	}
	for _, header := range [][2]string{
		{"From", from.String()},
		{"To", strings.Join(recipients, ", ")},
		{"Subject", mime.QEncoding.Encode("utf-8", clip(line(m.title), 200))},
		{"Date", m.at.Format("Mon, 02 Jan 2006 15:04:05 -0700")},
		{"Message-ID", "<" + m.id + "@" + domain + ">"},
		{"Auto-Submitted", "auto-generated"}, // RFC 3834: no answers from machines
		{"MIME-Version", "1.0"},
		{"Content-Type", "text/plain; charset=utf-8"},
		{"Content-Transfer-Encoding", "quoted-printable"},
	} {
		writeHeader(&b, header[0], header[1])
	}
	b.WriteString("\r\n")
	body := quotedprintable.NewWriter(&b)
	_, _ = body.Write([]byte(strings.ReplaceAll(m.text(), "\n", "\r\n"))) // a buffer takes everything
	_ = body.Close()
	return b.Bytes()
}

// headerLine is the length at which a header is broken into several lines (RFC 5322, section 2.1.1, and RFC 2047,
// section 2).
const headerLine = 76

// writeHeader writes a header, in several lines if it is long.
func writeHeader(b *bytes.Buffer, name, value string) {
	b.WriteString(name + ":")
	length := len(name) + 1
	for word := range strings.FieldsSeq(value) {
		if length+1+len(word) > headerLine && length > 1 {
			b.WriteString("\r\n")
			length = 0
		}
		b.WriteString(" " + word)
		length += 1 + len(word)
	}
	b.WriteString("\r\n")
}
