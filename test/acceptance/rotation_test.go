//go:build unix

package acceptance

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A running node uses the new content of the files with its secrets. Those of webhooks from Git, of the issuer and of
// databases are rotated in the tests of these.
func TestSecretsRotate(t *testing.T) {
	t.Parallel()
	key := func(round string) string { return "a secret of the round /" + round }
	var received sync.Map // the paths of requests with the secret of that path
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		round := r.URL.Path[1:2]
		body, _ := io.ReadAll(r.Body)
		mac := hmac.New(sha256.New, []byte(key(round)))
		fmt.Fprintf(mac, "%s.%s.%s", r.Header.Get("webhook-id"), r.Header.Get("webhook-timestamp"), body)
		if r.Header.Get("webhook-signature") == "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)) || r.Header.Get("Authorization") == "Bearer bot-"+round {
			received.Store(r.URL.Path, true)
		}
		fmt.Fprint(w, `{"ok":true,"ts":"1","channel":"C1"}`)
	}))
	t.Cleanup(target.Close)
	dir := t.TempDir()
	file := func(name string) string { return "${file:" + filepath.Join(dir, name) + "}" }
	var git *gitserver.Server
	c := harness.Start(t, harness.Options{
		Nodes: 1, Idle: true, PollSeconds: 3600,
		RepositoryOf: func(repository string) string {
			git = gitserver.New(t, filepath.Dir(repository))
			return git.URL + "/" + filepath.Base(repository)
		},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["GitOps"].(harness.Section)["Credentials"] = harness.Section{"Username": file("user"), "Password": file("password")}
			settings["Auth"] = harness.Section{"AdminToken": file("admin")}
			settings["Notifications"] = harness.Section{
				"hook": harness.Section{"Type": "webhook", "Url": file("url"), "Secret": file("key")},
				"bot":  harness.Section{"Type": "slack", "Url": file("url"), "Token": file("bot"), "Channel": "C1"},
			}
		},
	})
	admin := func(round string) harness.Credentials {
		return harness.Credentials{Token: "token-of-the-administrator-" + round}
	}
	for _, round := range []string{"1", "2"} {
		for name, secret := range map[string]string{
			"user": "user-" + round, "password": "password-" + round, "admin": admin(round).Token, "url": target.URL + "/" + round,
			"bot": "bot-" + round, "key": base64.StdEncoding.EncodeToString([]byte(key(round))),
		} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(secret+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		git.RequireLogin("user-"+round, "password-"+round)
		if round == "1" {
			c.Nodes[0].Start()
			c.Nodes[0].AwaitReady()
		}
		commit := c.Repo.AddLayer(development, "layer"+round)
		c.As(admin(round), "environment", "sync", development).Expect(t, 0)
		c.As(admin(round), "environment", "wait", development, "--commit", commit).Expect(t, 0)
		for name, path := range map[string]string{"hook": "/" + round, "bot": "/" + round + "/chat.postMessage"} {
			c.As(admin(round), "notification", "test", name).Expect(t, 0)
			if _, ok := received.Load(path); !ok {
				t.Errorf("%s got no message at %s with its secret", name, path)
			}
		}
	}
	if c.As(admin("1"), "status").Code == 0 {
		t.Error("the first token still works")
	}
}
