package security

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The hidden column has a value in hiddenValues of its rows, of which hiddenDistinct differ.
const (
	hiddenRows     = 1500
	hiddenValues   = 1379
	hiddenDistinct = 863
)

// hiddenFacts matches a value of that column, and its counts unless they are part of a time, an address or a hash.
var hiddenFacts = regexp.MustCompile(`holder\d+@|(?:[\s(\[]|":"?)(?:1,?379|863)[\s,;)\]}"]`)

// While the commit that publishes a column waits, only previews have its values and their counts.
func TestWaitingColumnIsOnlyInPreviews(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var notifications strings.Builder
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		_, _ = io.Copy(&notifications, r.Body)
	}))
	t.Cleanup(hook.Close)
	hookFile := filepath.Join(t.TempDir(), "hook")
	if err := os.WriteFile(hookFile, []byte(hook.URL), 0o600); err != nil {
		t.Fatal(err)
	}
	c := harness.Start(t, harness.Options{
		Nodes: 1, Secure: true, Idle: true, Environments: []string{"blue"},
		Policies: map[string]harness.Section{"blue": {"RequiresApproval": false, "MinimumRiskLevelForApproval": "Medium"}},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Notifications"] = harness.Section{
				"hook": harness.Section{"Type": "webhook", "Url": "${file:" + hookFile + "}"},
				"chat": harness.Section{"Type": "slack", "Url": "${file:" + hookFile + "}"},
			}
		},
	})
	served := commitWells(c, "name")
	c.Nodes[0].Start()
	c.AwaitServed("blue", served)
	commitWells(c, "name", "keys")
	var id string
	harness.Eventually(t, harness.DeployWithin, func() error {
		e, err := c.Environment("blue")
		if len(e.GetWaiting()) == 0 {
			return fmt.Errorf("nothing waits in %v: %v", e, err)
		}
		id = e.GetWaiting()[0].GetId()
		return nil
	})

	web := &http.Client{Transport: &http.Transport{TLSClientConfig: c.TLS(harness.Credentials{})}}
	t.Cleanup(web.CloseIdleConnections)
	ask := func(token, method, path, body string) string {
		request, _ := http.NewRequestWithContext(t.Context(), method, "https://"+c.Nodes[0].HTTP+path, strings.NewReader(body))
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := web.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		answer, _ := io.ReadAll(response.Body) // a part would lack the expected text
		return string(answer)
	}
	_, approver := createToken(t, c, "approver@blue")
	_, viewer := createToken(t, c, "viewer@blue")
	columns := "/ui/preview/" + id + "/columns/wells?read=true"
	preview := ask(approver, "GET", columns, "")
	facts := strings.Join(hiddenFacts.FindAllString(preview, -1), " ")
	if !strings.Contains(facts, "holder") || !strings.Contains(facts, "1379") || !strings.Contains(facts, "863") {
		t.Fatalf("the approver's preview has only %q, so the test does not know what to look for: %s", facts, preview)
	}

	var notified string
	harness.Eventually(t, harness.DeployWithin, func() error {
		mu.Lock()
		defer mu.Unlock()
		notified = notifications.String()
		if !strings.Contains(notified, id) {
			return fmt.Errorf("no notification about %s", id)
		}
		return nil
	})
	call := func(method, body string) string { return ask(viewer, "POST", "/ui/api/"+method, body) }
	page := c.CLI("plan", c.Repo.Dir, "-e", "blue", "--from", served, "-o", "html").Expect(t, 0).Out
	_, page, _ = strings.Cut(page, `id="review">`)
	page, _, _ = strings.Cut(page, "</script>")
	for place, output := range map[string]struct{ text, about string }{
		"the viewer's columns":    {ask(viewer, "GET", columns, ""), "needs the role"},
		"the viewer's changes":    {ask(viewer, "GET", "/ui/preview/"+id+"/changes/wells", ""), "needs the role"},
		"the viewer's features":   {ask(viewer, "GET", "/ui/preview/"+id+"/ogc/collections/wells/items", ""), "needs the role"},
		"the served features":     {ask(viewer, "GET", "/environments/blue/ogc/collections/wells/items", ""), "Well"},
		"the viewer's plan":       {call("DeploymentService/PlanDeployment", `{"id":"`+id+`","includeFiles":true}`), "keys"},
		"the viewer's deployment": {call("DeploymentService/GetDeployment", `{"id":"`+id+`"}`), id},
		"the viewer's audit log":  {call("AuditService/ListAuditRecords", `{"environment":"blue"}`), id},
		"the plan's page":         {page, "keys"},
		"the notifications":       {notified, id},
		"the log":                 {c.Nodes[0].Log(), id},
	} {
		if !strings.Contains(output.text, output.about) {
			t.Errorf("%s lacks %q: %.300s", place, output.about, output.text)
		}
		if at := hiddenFacts.FindStringIndex(output.text); at != nil {
			t.Errorf("%s has a fact about the hidden column: %q", place, output.text[max(0, at[0]-80):at[1]])
		}
	}
}

// commitWells commits a layer with some of the columns of its file, which is always the same.
func commitWells(c *harness.Cluster, columns ...string) string {
	var rows strings.Builder
	rows.WriteString("name,keys,lat,lon\n")
	for n := range hiddenRows {
		holder := ""
		if n < hiddenValues {
			holder = fmt.Sprintf("holder%d@example.org", n%hiddenDistinct)
		}
		fmt.Fprintf(&rows, "Well%d,%s,47.%04[1]d,7\n", n, holder)
	}
	var properties []string
	for _, name := range columns {
		properties = append(properties, fmt.Sprintf(`{"name":%q,"type":"string"}`, name))
	}
	c.Repo.Write("environments/blue/wells.csv", rows.String())
	c.Repo.Write("environments/blue/datasources.json", `{"datasources":[{"id":"wells","type":"CSV","path":"wells.csv"}]}`)
	c.Repo.Write("environments/blue/metadata.json", `{"services":[{"id":"gis","title":"GIS","layers":[
		{"id":"wells","title":"Wells","datasource":"wells","properties":[`+strings.Join(properties, ",")+`]}]}]}`)
	return c.Repo.Commit("Publish the wells")
}
