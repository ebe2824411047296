package acceptance

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/auth/authtest"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/testports"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// workstation runs command lines with contexts of its own. Its user opens every page that a command prints.
type workstation struct {
	t    *testing.T
	home string
}

// run returns what a command line printed on both streams.
func (w workstation) run(code int, line string, env ...string) string {
	w.t.Helper()
	binary := harness.Binary(w.t)
	ctx, cancel := context.WithTimeout(w.t.Context(), wait.Limit)
	defer cancel()
	command := exec.CommandContext(ctx, binary, strings.Fields(line)...)
	command.Env = append(env, "HOME="+w.home)
	output, err := command.StdoutPipe()
	command.Stderr = command.Stdout
	if err := errors.Join(err, command.Start()); err != nil {
		w.t.Error(err)
		return ""
	}
	var printed strings.Builder
	for lines := bufio.NewScanner(output); lines.Scan(); {
		fmt.Fprintln(&printed, lines.Text())
		if page := strings.TrimSpace(lines.Text()); strings.HasPrefix(page, "http://127.0.0.1:") {
			if _, err := harness.Get(w.t.Context(), page); err != nil {
				w.t.Error(err)
			}
		}
	}
	if err := command.Wait(); command.ProcessState.ExitCode() != code {
		w.t.Errorf("honua %s: %v, want exit code %d\n%s", line, err, code, &printed)
	}
	return printed.String()
}

func (w workstation) prints(want string, code int, line string, env ...string) {
	w.t.Helper()
	if got := w.run(code, line, env...); !regexp.MustCompile("(?s)" + want).MatchString(got) {
		w.t.Errorf("honua %s does not print %s:\n%s", line, want, got)
	}
}

// age makes the stored tokens old and worthless, as a night does.
func (w workstation) age() {
	w.t.Helper()
	store := connection.NewStore(func(name string) string { return map[string]string{"HOME": w.home}[name] })
	if err := store.Update(func(all *connection.Contexts) error {
		for _, c := range all.ByName {
			c.Login.Token = "expired"
			c.Login.Expires = time.Now().Add(-time.Hour)
		}
		return nil
	}); err != nil {
		w.t.Fatal(err)
	}
}

func TestPeopleAndJobsSignInToTwoClusters(t *testing.T) {
	t.Parallel()
	type section = harness.Section
	keycloak := authtest.New(t, authtest.Products()["Keycloak"], time.Now)
	dex := authtest.New(t, authtest.Products()["Dex"], time.Now)
	dex.Withhold(section{"sub": "1234", "email": authtest.Olga, "groups": "gis"}, "email", "groups")
	platform := authtest.New(t, authtest.Products()["Dex"], time.Now)
	listener := testports.Listen(t) // the first login finds its callback port in use
	callbackPort := netip.MustParseAddrPort(listener.Addr().String()).Port()
	start := func(issuer *authtest.Issuer, role string) *harness.Cluster {
		return harness.Start(t, harness.Options{Nodes: 1, Secure: true, Adjust: func(_ *harness.Node, settings section) {
			job := func(claims section) section {
				return section{"Issuer": platform.URL, "Audience": role, "Claims": claims, "Roles": []string{"viewer@development"}}
			}
			settings["Auth"] = section{
				"Oidc":      section{"Issuer": issuer.URL, "CliClientId": authtest.CLIClientID, "CliCallbackPort": callbackPort, "Groups": section{"gis": section{"Roles": []string{role}}}},
				"Workloads": section{"ci": job(section{"repository": "city/gis", "ref": "refs/heads/main"}), "pod": job(section{"kubernetes.io/namespace": "gis"})},
			}
		}})
	}
	north := start(keycloak, "approver")
	south := start(dex, "viewer")
	at := func(c *harness.Cluster) string { return " " + c.Nodes[0].GRPC + " --ca " + c.CAFile() }
	w := workstation{t, t.TempDir()}

	w.prints("no place to come back to", 1, "login --name north"+at(north))
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}
	w.prints(fmt.Sprintf("%d%%2Fcallback.*olga@example.org.*approver", callbackPort), 0, "login --name north"+at(north))
	w.prints("enter the code.*olga@example.org.*viewer", 0, "login --device --name south"+at(south))
	if t.Failed() {
		t.FailNow() // without a context, commands would go to the default address
	}
	if info, err := os.Stat(filepath.Join(w.home, ".config/honua/contexts.json")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file of contexts: %v, %v", info, err)
	}
	w.prints("north +no.*south +yes", 0, "context list")
	w.prints("^Context: south .*needs the role", 4, "environment pause development --reason test")
	w.run(0, "context use north")
	w.prints("^Context: north ", 0, "environment pause development --reason test")
	w.prints("^Context: north [^\n]*\nLeader.*paused by olga", 2, "status --exit-code")
	w.prints("viewer", 0, "whoami", "HONUA_CONTEXT=south")
	w.prints("no credentials", 4, "whoami --address"+at(south))

	w.age()
	var commands sync.WaitGroup
	for range 4 {
		commands.Go(func() { w.prints("approver", 0, "whoami") })
	}
	wait.Done(t, commands.Wait)
	if asked, _ := keycloak.Renewed(); asked != 1 {
		t.Errorf("four commands renewed %d times", asked)
	}
	w.prints("viewer", 0, "whoami --context south")
	dex.Block()
	w.age()
	w.prints("honua login --context south", 4, "whoami --context south")
	w.prints("honua login --context south", 4, "deployment watch --context south")
	w.run(0, "logout")
	if _, valid := keycloak.Renewed(); valid != 0 {
		t.Errorf("%d refresh tokens are valid after logout", valid)
	}
	w.prints("no credentials", 4, "whoami")
	w.prints("approver.*north", 0, "login")
	w.run(0, "context add admin --cert "+south.Admin().Cert+" --key "+south.Admin().Key+at(south))
	w.prints("certificate.*admin", 0, "whoami --context admin")
	w.prints("would replace", 1, "login --context admin")
	w.run(0, "context remove admin")
	w.prints("known: north, south", 1, "whoami --context admin")

	actions := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "Bearer runner" {
			fmt.Fprintf(w, `{"value": %q}`, platform.Sign(section{"aud": r.FormValue("audience"), "repository": r.FormValue("repository"), "ref": r.FormValue("ref")}))
		}
	}))
	defer actions.Close()
	for job, code := range map[string]int{"city/gis&ref=refs/heads/main": 0, "city/gis&ref=refs/heads/draft": 4, "town/gis&ref=refs/heads/main": 4} {
		w.run(code, "environment wait development --commit "+north.Repo.Commits()[0],
			"HONUA_GITHUB_AUDIENCE=approver", "ACTIONS_ID_TOKEN_REQUEST_TOKEN=runner", "ACTIONS_ID_TOKEN_REQUEST_URL="+actions.URL+"?repository="+job)
	}
	projected := filepath.Join(w.home, "token")
	if err := os.WriteFile(projected, []byte(platform.Sign(section{"aud": []string{"approver"}, "kubernetes.io": section{"namespace": "gis"}})+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	w.prints("workload:pod.*viewer@development", 0, "whoami", "HONUA_TOKEN_FILE="+projected)
}
