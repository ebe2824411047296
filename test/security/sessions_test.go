//go:build slow && linux && amd64

package security

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/auth/authtest"
	"github.com/honua-io/honua-gitops/test/lib/clockshift"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// Somebody signs in at an issuer whose tokens are valid for five minutes, and works for eight hours in two tabs on two
// nodes. Five minutes after the issuer blocks the person, no node accepts the session.
func TestAWorkingDayOfTwoTabs(t *testing.T) {
	t.Parallel()
	clock := clockshift.New(t, harness.Binary(t))
	var ahead atomic.Int64 // seconds
	pass := func(d time.Duration) {
		seconds := ahead.Add(int64(d / time.Second))
		if err := clock.Set(time.Duration(seconds) * time.Second); err != nil {
			t.Fatal(err)
		}
	}
	issuer := authtest.New(t, authtest.Products()["Keycloak"], func() time.Time { return time.Now().Add(time.Duration(ahead.Load()) * time.Second) })
	c := harness.Start(t, harness.Options{
		Program: clock.Program,
		Secure:  true,
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Auth"] = harness.Section{"Oidc": harness.Section{
				"Issuer": issuer.URL, "ClientId": authtest.ClientID, "ClientSecret": authtest.ClientSecret,
				"Groups": harness.Section{"gis": harness.Section{"Roles": []string{"deployer"}}},
			}}
		},
	})
	cookies, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	browser := &http.Client{Jar: cookies, Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: c.TLS(harness.Credentials{})}}
	get := func(url string) (name string, err error) {
		answer, err := browser.Get(url)
		if err != nil {
			return "", err
		}
		defer answer.Body.Close()
		if answer.StatusCode != http.StatusOK {
			return "", fmt.Errorf("%s: %s", url, answer.Status)
		}
		var person struct{ Name, Error string }
		if answer.Header.Get("Content-Type") == "application/json" {
			err = json.NewDecoder(answer.Body).Decode(&person)
		}
		if person.Error != "" {
			t.Logf("%s: %s", url, person.Error)
		}
		return person.Name, err
	}
	tabs := c.Nodes[:2]
	if _, err := get("https://" + tabs[0].HTTP + "/ui/login/start?next=/ui/"); err != nil {
		t.Fatal(err)
	}
	look := func() (seen [2]string) {
		var both sync.WaitGroup
		for i, n := range tabs {
			both.Go(func() {
				name, err := get("https://" + n.HTTP + "/ui/api/session")
				if err != nil {
					t.Error(err)
				}
				seen[i] = name
			})
		}
		wait.Done(t, both.Wait)
		return seen
	}
	const step = 100 * time.Second
	for worked := time.Duration(0); worked < 8*time.Hour; worked += step {
		if seen := look(); seen != [2]string{authtest.Olga, authtest.Olga} {
			t.Fatalf("after %s the two nodes see %q", worked, seen)
		}
		pass(step)
	}
	issuer.Block()
	pass(5 * time.Minute)
	if seen := look(); seen != [2]string{} {
		t.Errorf("five minutes after the issuer blocked the person, the two nodes see %q", seen)
	}
}
