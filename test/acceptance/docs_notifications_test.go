//go:build unix

package acceptance

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// letterbox receives notifications over HTTP and SMTP, and keeps them by path or recipient.
type letterbox struct {
	mu  sync.Mutex
	got map[string]string
}

func (l *letterbox) put(to, message string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.got[to] += message
}

func (l *letterbox) has(to, text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Contains(l.got[to], text)
}

func (l *letterbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	l.put(r.URL.Path, string(body))
	_, _ = io.WriteString(w, `{"ok":true,"channel":"C1","ts":"1.2"}`)
}

// mailbox is one SMTP connection to the letterbox.
type mailbox struct {
	*letterbox
	to string
}

func (m *mailbox) AuthMechanisms() []string { return []string{sasl.Plain} }
func (m *mailbox) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, _, password string) error {
		if password != "letmein" {
			return smtp.ErrAuthFailed
		}
		return nil
	}), nil
}
func (m *mailbox) Mail(string, *smtp.MailOptions) error      { return nil }
func (m *mailbox) Rcpt(to string, _ *smtp.RcptOptions) error { m.to = to; return nil }
func (m *mailbox) Reset()                                    {}
func (m *mailbox) Logout() error                             { return nil }
func (m *mailbox) Data(r io.Reader) error {
	content, err := io.ReadAll(r)
	m.put(m.to, string(content))
	return err
}

// The examples of the page about notifications work as they are written, each with a receiver on this machine. So do
// the commands of the page.
func TestDocumentedNotifications(t *testing.T) {
	t.Parallel()
	box := &letterbox{got: map[string]string{}}
	web := httptest.NewServer(box)
	t.Cleanup(web.Close)
	post := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return &mailbox{letterbox: box}, nil }))
	post.AllowInsecureAuth = true
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() { _ = post.Serve(listener) })
	t.Cleanup(func() {
		_ = post.Close()
		wait.Done(t, serving.Wait)
	})
	secrets := t.TempDir()
	if err := os.WriteFile(filepath.Join(secrets, "mail-password"), []byte("letmein\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	targets := harness.Section{}
	for _, block := range pages.All(t) {
		if block.Info == "json notifications" {
			pages.Merge(targets, pages.Settings(t, block)["Notifications"].(harness.Section))
		}
	}
	pages.Translate(targets, "/etc/honua", secrets, "smtp.example.org:587", listener.Addr().String())
	targets["chat"].(harness.Section)["Url"] = "${SLACK_API}" // instead of Slack's real address
	targets["status"].(harness.Section)["Url"] = "${GITEA_API}"
	repository := ""
	c := harness.Start(t, harness.Options{
		Nodes: 1,
		RepositoryOf: func(dir string) string {
			repository = filepath.Base(dir)
			return gitserver.New(t, filepath.Dir(dir)).URL + "/" + repository
		},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Notifications"] = targets
		},
		Launch: func(_ *harness.Node, command *exec.Cmd) *exec.Cmd {
			command.Env = append(os.Environ(), "SLACK_TOKEN=xoxb-letmein", "STATUS_TOKEN=letmein", "HOOK_SECRET=bGV0bWVpbg==", "SLACK_API="+web.URL+"/api", "GITEA_API="+web.URL+"/gitea",
				"SLACK_HOOK="+web.URL+"/slack-hook", "TEAMS_HOOK="+web.URL+"/teams", "HOOK_URL="+web.URL+"/hook")
			return command
		},
	})
	harness.Eventually(t, harness.DeployWithin, func() error {
		if out := c.CLI("notification", "list"); !strings.Contains(out.Out, "slack-hook") {
			return fmt.Errorf("the targets are not in force: %s%s", out.Out, out.Err)
		}
		return nil
	})
	for target, arrives := range map[string]string{
		"chat": "/api/chat.postMessage", "slack-hook": "/slack-hook", "teams": "/teams", "mail": "gis@example.org", "hook": "/hook", "status": "/gitea/repos/" + repository,
	} {
		if out := c.CLI("notification", "test", target); out.Code != 0 || (!box.has(arrives, "Test message") && target != "status") {
			t.Errorf("%s: %s", target, out.Err)
		}
	}
	commit := c.Repo.AddLayer(development, "rivers")
	harness.Eventually(t, harness.DeployWithin, func() error {
		if !box.has("/gitea/repos/"+repository+"/statuses/"+commit, `"context":"honua/development","description":"Deployed to development","state":"success"`) {
			return errors.New("the commit has no status")
		}
		return nil
	})
	shell := pages.Shell{Dir: c.Dir, Env: append(typist(harness.Programs(t)), "HONUA_ADDRESS="+strings.Join(c.Addresses(), ","))}
	for _, block := range pages.Marked(t, "notifications") {
		for _, command := range block.Commands() {
			out, err := shell.Run(t, command)
			if err != nil {
				t.Errorf("%s: %v", block.Place(), err)
			}
			block.CheckOutput(t, command, out)
		}
	}
	c.CLI("environment", "pause", development, "--reason", "census night").Expect(t, 0)
	harness.Eventually(t, harness.DeployWithin, func() error {
		if !box.has("/slack-hook", "census night") || !box.has("/hook", `"type":"paused"`) {
			return errors.New("nobody was told of a pause")
		}
		return nil
	})
}
