package security

import (
	"encoding/base64"
	"encoding/pem"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Each secret is a unique text. Those in environment variables are set for the whole process, from which the nodes
// inherit them; see TestMain.
const (
	gitUser     = "canary-git-user-7d1c"
	gitPassword = "canary-git-password-93fe%/ :&x"
	hookSecret  = "canary-webhook-secret-55aa"
	adminToken  = "canary-admin-token-2f9b41c07"
	envPassword = "canary-db-password-env-88d2 ;x"
	envHost     = "canary-db-host-env-417e.invalid"
	filePhrase  = "canary-db-password-file-c3b9"
	urlPhrase   = "canary-db-url-password-0e6d"
	badBearer   = "canary-unknown-bearer-6b2d9"
	gossipKey   = "canary-gossip-key-32-bytes-long!"
	chatPath    = "canary-chat-hook-path-b71e"
	chatToken   = "canary-chat-token-90cd"
	signingKey  = "canary-signing-key-4b2e"
	mailPhrase  = "canary-mail-password-d81a"

	// literal stands in the repository itself, which is a mistake. It is kept as a part of the version, but never
	// shown.
	literal = "canary-db-password-literal-1a7b"

	envPasswordName = "HONUA_CANARY_DB_PASSWORD"
	envHostName     = "HONUA_CANARY_DB_HOST"
	envUserName     = "HONUA_CANARY_GIT_USER"
)

func setCanaries() error {
	for name, value := range map[string]string{envPasswordName: envPassword, envHostName: envHost, envUserName: gitUser} {
		if err := os.Setenv(name, value); err != nil {
			return err
		}
	}
	return nil
}

// aviary is a cluster with a secret in every input.
type aviary struct {
	*harness.Cluster
	t        *testing.T
	git      *gitserver.Server
	issuer   *issuer
	database *database
	// dir holds the files from which secrets are read. No node writes there.
	dir     string
	secrets map[string]string
	parrot  *parrot
	// printed is the output of all commands.
	printed strings.Builder
}

func newAviary(t *testing.T) *aviary {
	t.Helper()
	a := &aviary{t: t, issuer: newIssuer(t), database: newDatabase(t), parrot: newParrot(t), dir: t.TempDir(), secrets: map[string]string{
		"git user": gitUser, "git password": gitPassword, "webhook secret": hookSecret, "admin token": adminToken, "bearer": badBearer,
		"variable": envPassword, "host": envHost, "file": filePhrase, "url": urlPhrase, "gossip key": gossipKey, "literal": literal,
		"chat hook": chatPath, "chat token": chatToken, "signing key": signingKey, "mail password": mailPhrase,
	}}
	for name, secret := range map[string]string{
		"git": gitPassword, "hook": hookSecret, "admin": adminToken, "db": filePhrase, "url": urlPhrase,
		"gossip": base64.StdEncoding.EncodeToString([]byte(gossipKey)),
		"chat":   a.parrot.web + "/" + chatPath, "chat-token": chatToken, "lost-chat": "http://127.0.0.1:1/" + chatPath,
		"signing": base64.StdEncoding.EncodeToString([]byte(signingKey)), "mail": mailPhrase,
	} {
		if err := os.WriteFile(a.file(name), []byte(secret+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var once sync.Once
	a.Cluster = harness.Start(t, harness.Options{
		Policies: map[string]harness.Section{"staging": {"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical"}},
		Secure:   true, Unready: true, Environments: []string{development, "staging"},
		RepositoryOf: func(dir string) string {
			once.Do(func() {
				a.git = gitserver.New(t, filepath.Dir(dir))
				a.git.RequireLogin(gitUser, gitPassword)
			})
			return a.git.URL + "/" + filepath.Base(dir)
		},
		Adjust: a.adjust,
	})
	for _, n := range a.Nodes {
		a.secrets["key of "+n.ID] = privateKey(t, a.NodeFiles(n).Key)
	}
	return a
}

func (a *aviary) file(name string) string { return filepath.Join(a.dir, name) }

// reference returns the text with which a setting refers to a file with a secret.
func (a *aviary) reference(name string) string { return "${file:" + a.file(name) + "}" }

// adjust gives each node the login to the repository in another way: in the origin of a clone, by reference, or in
// the settings file itself.
func (a *aviary) adjust(n *harness.Node, settings harness.Section) {
	settings["Registry"].(harness.Section)["SecretDirectories"] = []string{a.dir, "/proc"} // what is the node's own is refused even there
	gitops := settings["GitOps"].(harness.Section)
	switch n.ID {
	case "node1":
		address, err := url.Parse(gitops["RepositoryUrl"].(string))
		if err != nil {
			a.t.Fatal(err)
		}
		address.User = url.UserPassword(gitUser, gitPassword)
		gitops["RepositoryPath"] = a.clone(address.String())
		delete(gitops, "RepositoryUrl")
	case "node2":
		gitops["Credentials"] = harness.Section{"Username": "${" + envUserName + "}", "Password": a.reference("git")}
	default:
		gitops["Credentials"] = harness.Section{"Username": gitUser, "Password": gitPassword}
	}
	gitops["Webhook"] = harness.Section{"Secret": a.reference("hook")}
	settings["Cluster"].(harness.Section)["GossipKey"] = a.reference("gossip")
	settings["Notifications"] = harness.Section{
		"hook": harness.Section{"Type": "webhook", "Url": a.reference("chat"), "Secret": a.reference("signing")}, "lost": harness.Section{"Type": "teams", "Url": a.reference("lost-chat")},
		"bot":  harness.Section{"Type": "slack", "Url": a.reference("chat"), "Token": a.reference("chat-token"), "Channel": "C1"},
		"mail": harness.Section{"Type": "mail", "Server": a.parrot.post, "From": "honua@example.org", "To": []string{"gis@example.org"}, "Secret": a.reference("mail")},
	}
	settings["Auth"] = harness.Section{"AdminToken": a.reference("admin"), "Oidc": a.issuer.settings()}
}

// clone makes the clone of an operator, from which a node learns the address of the repository.
func (a *aviary) clone(origin string) string {
	dir := filepath.Join(a.dir, "clone")
	for name, content := range map[string]string{
		"HEAD": "ref: refs/heads/main\n", "config": "[core]\n\tbare = true\n[remote \"origin\"]\n\turl = " + origin + "\n",
		"objects/info/alternates": "", "refs/heads/.keep": "",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			a.t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			a.t.Fatal(err)
		}
	}
	return dir
}

// privateKey returns the secret part of a key file, as bytes.
func privateKey(t *testing.T, file string) string {
	t.Helper()
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(content)
	if block == nil {
		t.Fatalf("%s is no PEM", file)
	}
	// In PKCS #8, a P-256 key ends with its public half. The secret number stands at a fixed place before that.
	const (
		begin  = 36
		length = 32
	)
	return string(block.Bytes[begin : begin+length])
}

// run runs a command, checks its exit code, and keeps its output.
func (a *aviary) run(as harness.Credentials, code int, args ...string) harness.Result {
	a.t.Helper()
	r := a.As(as, args...).Expect(a.t, code)
	a.printed.WriteString(strings.Join(args, " ") + "\n" + r.Out + r.Err)
	return r
}
