//go:build system

package system

import (
	"fmt"
	"net"
	"net/mail"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/view"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// eximConfig configures a mail server that accepts mail only over TLS and after a login, and writes it to one file.
// Like public relays, it hangs up on clients that introduce themselves as localhost. It refuses the recipient
// nobody@example.org.
const eximConfig = `
primary_hostname = mail.example.org
keep_environment =
spool_directory = DIR/spool
log_file_path = DIR/%slog
pid_file_path = DIR/pid
local_interfaces = 127.0.0.1
daemon_smtp_ports = PORT
tls_advertise_hosts = *
tls_certificate = DIR/cert.pem
tls_privatekey = DIR/key.pem
auth_advertise_hosts = ${if eq{$tls_in_cipher}{}{}{*}}
acl_smtp_helo = greeting
acl_smtp_rcpt = recipient

begin acl
greeting:
  drop condition = ${if eq{$sender_helo_name}{localhost}}
  accept

recipient:
  require authenticated = *
  deny recipients = nobody@example.org
  accept

begin routers
all:
  driver = accept
  transport = file

begin transports
file:
  driver = appendfile
  file = DIR/mails
  user = Debian-exim

begin authenticators
plain:
  driver = plaintext
  public_name = PLAIN
  server_prompts = :
  server_condition = ${if and{{eq{$auth2}{honua@example.org}}{eq{$auth3}{letmein}}}}
  server_set_id = $auth2
`

// exim is Debian's mail server on loopback. It does not run as root.
type exim struct{ dir, address string }

func startExim(t *testing.T) *exim {
	t.Helper()
	port := harness.TakePorts(t).Base()
	e := &exim{dir: postgres.TempDir(t), address: fmt.Sprint("127.0.0.1:", port)}
	config := strings.NewReplacer("DIR", e.dir, "PORT", fmt.Sprint(port)).Replace(eximConfig)
	if err := os.WriteFile(e.path("config"), []byte(config), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, command := range []*exec.Cmd{
		exec.Command("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
			"-subj", "/CN=mail", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", e.path("key.pem"), "-out", e.path("cert.pem")),
		exec.Command("chown", "-R", "Debian-exim:", e.dir),
	} {
		if out, err := command.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}
	process, err := harness.StartProcess(exec.Command("setpriv", "--reuid=Debian-exim", "--regid=Debian-exim", "--clear-groups",
		"exim4", "-C", e.path("config"), "-bdf"), e.path("output"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(process.Kill)
	harness.Eventually(t, harness.StartWithin, func() error {
		conn, err := net.DialTimeout("tcp", e.address, time.Second)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return e
}

func (e *exim) path(name string) string { return filepath.Join(e.dir, name) }

// newest returns the last mail that arrived.
func (e *exim) newest() (*mail.Message, error) {
	content, err := os.ReadFile(e.path("mails"))
	if err != nil {
		return nil, err
	}
	all := "\n" + string(content)
	_, last, _ := strings.Cut(all[max(strings.LastIndex(all, "\nFrom honua@example.org "), 0)+1:], "\n") // after the line that begins a mail
	return mail.ReadMessage(strings.NewReader(last))
}

// Mail reaches a real server with STARTTLS and a login. If the server does not know one recipient, the others still
// get the mail. The error about a wrong password does not show the password.
func TestMailThroughExim(t *testing.T) {
	t.Parallel()
	e := startExim(t)
	target := func(password string, to ...string) harness.Section {
		return harness.Section{"Type": "mail", "Server": e.address, "From": "Honua <honua@example.org>", "To": to, "Secret": "${" + password + "}"}
	}
	c := harness.Start(t, harness.Options{
		Nodes: 1,
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Notifications"] = harness.Section{
				"mail": target("MAIL_PASSWORD", "gis@example.org", "nobody@example.org"), "locked-out": target("WRONG_PASSWORD", "gis@example.org"),
			}
		},
		Launch: func(_ *harness.Node, command *exec.Cmd) *exec.Cmd {
			command.Env = append(os.Environ(), "MAIL_PASSWORD=letmein", "WRONG_PASSWORD=letmeout", "SSL_CERT_FILE="+e.path("cert.pem"))
			return command
		},
	})
	harness.Eventually(t, harness.DeployWithin, func() error {
		if out := c.CLI("notification", "list"); !strings.Contains(out.Out, "locked-out") {
			return fmt.Errorf("the targets are not in force: %s%s", out.Out, out.Err)
		}
		return nil
	})
	c.CLI("environment", "pause", development, "--reason", "Straßenzählung").Expect(t, 0)
	var arrived *mail.Message
	harness.Eventually(t, harness.DeployWithin, func() (err error) {
		arrived, err = e.newest()
		if err == nil && arrived.Header.Get("Subject") != "Paused: "+development {
			err = fmt.Errorf("the newest mail is %v", arrived.Header)
		}
		return err
	})
	if received := arrived.Header.Get("Received"); !strings.Contains(received, "esmtpsa") || !strings.HasSuffix(arrived.Header.Get("Message-ID"), "@example.org>") {
		t.Errorf("it came without TLS or a login: %v", arrived.Header)
	}
	harness.Eventually(t, harness.DeployWithin, func() error {
		var list view.NotificationList
		c.CLI("notification", "list", "-o", "json").Expect(t, 0).Decode(t, &list)
		for _, n := range list.Notifications {
			if n.Name == "mail" && n.Delivered > 0 && n.Problem == "1 of 2 recipients did not get it: its server refuses a recipient with code 550" {
				return nil
			}
		}
		return fmt.Errorf("%+v", list.Notifications)
	})
	if out := c.CLI("notification", "test", "locked-out").Expect(t, 1); !strings.Contains(out.Err, "refuses the login with code 535") || strings.Contains(out.Err, "letmeout") {
		t.Errorf("a wrong password: %s", out.Err)
	}
}
