package security

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// createToken makes a token with roles. All belong to one person.
func createToken(t *testing.T, c *harness.Cluster, roles ...string) (id, token string) {
	t.Helper()
	args := []string{"token", "create", "--identity", "somebody", "-o", "json"}
	for _, role := range roles {
		args = append(args, "--role", role)
	}
	var made struct{ ID, Token string }
	c.CLI(args...).Expect(t, 0).Decode(t, &made)
	return made.ID, made.Token
}

// answersWith returns nil if a node answers a request for the cities with a status. token may be empty.
func answersWith(c *harness.Cluster, n *harness.Node, token string, status int) error {
	request, _ := http.NewRequest(http.MethodGet, "https://"+n.HTTP+"/ogc/collections/cities/items", nil)
	if token != "" {
		request.SetBasicAuth("anybody", token)
	}
	response, err := (&http.Transport{TLSClientConfig: c.TLS(harness.Credentials{}), DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if body, _ := io.ReadAll(response.Body); response.StatusCode != status {
		return fmt.Errorf("%s answers %d, not %d: %.200s", n.ID, response.StatusCode, status, body)
	}
	return nil
}

func commitAccess(c *harness.Cluster, access string) string {
	c.Repo.Write("environments/development/appsettings.json", `{"Ogc":{"Access":"`+access+`"}}`)
	return c.Repo.Commit("Make the layers " + access)
}

// A layer stays private through a rollback, a restore and a start without a quorum, until a deployment publishes it.
func TestLayerStaysPrivate(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Secure: true, Policies: map[string]harness.Section{development: {"MinimumRiskLevelForApproval": "Critical"}}})
	public := c.Repo.Commits()[0]
	c.AwaitServed(development, public)
	backup := filepath.Join(t.TempDir(), "public.snap")
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)
	c.AwaitServed(development, commitAccess(c, "private"))
	_, token := createToken(t, c, "reader@development")
	id, revoked := createToken(t, c, "reader")
	expect := func(when, token string, status int, nodes ...*harness.Node) {
		t.Helper()
		for _, n := range nodes {
			if err := answersWith(c, n, token, status); err != nil {
				t.Fatalf("%s: %v", when, err)
			}
		}
	}
	isPrivate := func(when string, nodes ...*harness.Node) {
		t.Helper()
		expect(when, "", http.StatusUnauthorized, nodes...)
		expect(when, revoked, http.StatusUnauthorized, nodes...)
		expect(when, token, http.StatusOK, nodes...)
	}
	expect("before the revocation", revoked, http.StatusOK, c.Nodes...)
	c.CLI("token", "revoke", id).Expect(t, 0)
	for _, n := range c.Nodes {
		harness.Eventually(t, 2*time.Second, func() error { return answersWith(c, n, revoked, http.StatusUnauthorized) })
	}

	if plan := c.CLI("deployment", "rollback", "-e", development, "--reason", "a test", "--dry-run").Out; !strings.Contains(plan, "kept private") || strings.Contains(plan, "Critical") {
		t.Errorf("the plan of the rollback does not say that the layer stays private:\n%s", plan)
	}
	c.CLI("deployment", "rollback", "-e", development, "--reason", "a test").Expect(t, 0)
	c.AwaitServed(development, public)
	isPrivate("after a rollback", c.Nodes...)
	if status := c.CLI("status").Out; !strings.Contains(status, "withholds") || !strings.Contains(status, "the layer cities") {
		t.Errorf("the status does not name the layer:\n%s", status)
	}

	c.Repo.Git("revert", "--no-edit", "HEAD") // or the private version would be deployed again
	c.CLI("environment", "pause", "--all", "--reason", "a test").Expect(t, 0)
	c.CLI("cluster", "snapshot", "restore", backup, "--reason", "a test", "--yes").Expect(t, 0)
	c.AwaitServed(development, public)
	isPrivate("after a restore", c.Nodes...)

	for _, n := range c.Nodes {
		n.Kill()
	}
	for i, damaged := range []string{"", "credentials.json", "restrictions.json"} {
		n := c.Nodes[i]
		if damaged != "" {
			if err := os.Truncate(filepath.Join(n.Dir, "cluster", damaged), 100); err != nil {
				t.Fatal(err)
			}
		}
		n.Start()
		n.AwaitReady()
		if damaged == "" {
			expect("without a quorum", "", http.StatusUnauthorized, n)
			expect("without a quorum", revoked, http.StatusServiceUnavailable, n) // the node cannot tell it from a new token
			expect("without a quorum", token, http.StatusOK, n)
		} else {
			expect("with a damaged "+damaged, token, http.StatusServiceUnavailable, n)
		}
		n.Kill()
	}
	for _, n := range c.Nodes {
		n.Start()
	}
	for _, n := range c.Nodes {
		harness.Eventually(t, harness.StartWithin, func() error { return answersWith(c, n, token, http.StatusOK) })
	}
	isPrivate("with a quorum again", c.Nodes...)

	c.CLI("environment", "resume", "--all").Expect(t, 0)
	published := commitAccess(c, "public")
	harness.Eventually(t, harness.DeployWithin, func() error {
		e, err := c.Environment(development)
		for _, d := range e.GetWaiting() {
			id = d.GetId()
			if d.GetCommit() == published {
				return nil
			}
		}
		return fmt.Errorf("the commit does not wait for an approval: %v, %v", e, err)
	})
	if plan := c.CLI("deployment", "plan", "-e", development, "--id", id).Out; !strings.Contains(plan, "access: private -> public") || !strings.Contains(plan, "Critical") {
		t.Errorf("the plan does not say that the layer becomes public:\n%s", plan)
	}
	c.CLI("deployment", "approve", id).Expect(t, 0)
	c.AwaitServed(development, published)
	expect("after the deployment", "", http.StatusOK, c.Nodes...)
}

// A certificate for browsers, without an authority for clients, leaves the administrator's certificate valid.
func TestConsoleCertificateLocksNobodyOut(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Secure: true, Adjust: func(_ *harness.Node, settings harness.Section) {
		api := settings["Api"].(harness.Section)
		files := api["Tls"].(harness.Section)
		api["Tls"] = harness.Section{"CertFile": files["CertFile"], "KeyFile": files["KeyFile"]}
	}})
	createToken(t, c, "viewer")
}

// Both certificates are valid for the address that clients dial, but come from different CAs.
func TestWebCertificateOfAnotherCALocksNobodyOut(t *testing.T) {
	t.Parallel()
	web := t.TempDir()
	harness.CLI(t, nil, "tls", "ca", "--dir", web).Expect(t, 0)
	harness.CLI(t, nil, "tls", "server", "--dir", web, "--name", "web").Expect(t, 0)
	c := harness.Start(t, harness.Options{Nodes: 1, Secure: true, Idle: true, Adjust: func(_ *harness.Node, settings harness.Section) {
		settings["Api"].(harness.Section)["Tls"] = harness.Section{"CertFile": filepath.Join(web, "web.pem"), "KeyFile": filepath.Join(web, "web.key")}
	}})
	c.Nodes[0].Start()
	for _, ca := range []string{c.CAFile(), filepath.Join(web, "ca.pem")} {
		harness.Eventually(t, harness.StartWithin, func() error {
			if result := c.CLI("whoami", "--ca", ca); result.Code != 0 {
				return fmt.Errorf("trusting %s: %s", ca, result.Err)
			}
			return nil
		})
	}
}

// A reverse proxy with a password of its own passes its Authorization header on.
func TestCredentialsOfAProxyDoNotClosePublicLayers(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Idle: true, Adjust: func(_ *harness.Node, settings harness.Section) {
		settings["Auth"] = harness.Section{"Enabled": false, "ReadersOnly": true}
	}})
	c.Repo.Write("environments/"+development+"/metadata.json", `{"services": [{"id": "gis", "title": "GIS", "layers": [
		{"id": "cities", "title": "Cities", "datasource": "files", "table": "cities", "geometryType": "Point", "srid": 4326},
		{"id": "staff", "title": "Staff", "datasource": "files", "table": "cities", "geometryType": "Point", "srid": 4326, "access": "private"}]}]}`)
	commit := c.Repo.Commit("Add a private layer")
	c.Nodes[0].Start()
	c.AwaitServed(development, commit)
	for header, public := range map[string]int{
		"Basic c3RhZmY6bWFkZS11cA==": 200, "Negotiate YWJj": 200, "Bearer of-the-proxy": 200, "Bearer honua_revoked": 401,
	} {
		for path, want := range map[string]int{"": public, "/cities/items": public, "/staff/items": 401} {
			request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+c.Nodes[0].HTTP+"/ogc/collections"+path, nil)
			if err != nil {
				t.Fatal(err)
			}
			request.Header.Set("Authorization", header)
			answer, err := http.DefaultClient.Do(request)
			if err != nil {
				t.Fatal(err)
			}
			answer.Body.Close()
			if answer.StatusCode != want {
				t.Errorf("%q with %s: %s, want %d", path, header, answer.Status, want)
			}
		}
	}
}
