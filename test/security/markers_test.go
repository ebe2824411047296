package security

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/durationpb"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// marker matches the texts that are planted, such as mark_blue_row: the environment, and the place.
var marker = regexp.MustCompile(`mark_(blue|green)_(layer|title|value|row|column|password|drafttitle|draftvalue|reason)`)

// visibleTo returns the places whose markers a role may see in its own environment. Nobody sees row, column and password.
func visibleTo(role string) []string {
	switch role {
	case "reader":
		return []string{"layer", "title", "value"}
	case "viewer", "deployer":
		return append(visibleTo("reader"), "drafttitle", "reason")
	case "approver", "admin":
		return append(visibleTo("viewer"), "draftvalue")
	}
	return nil
}

// caller is somebody with one role, or none.
type caller struct {
	name, token string
	// may has the markers that the caller may see, each with whether that happened.
	may map[string]bool
}

func newCaller(name string, places []string, environments ...string) *caller {
	who := &caller{name: name, may: map[string]bool{}}
	for _, environment := range environments {
		for _, place := range places {
			who.may["mark_"+environment+"_"+place] = false
		}
	}
	return who
}

// markedCluster has markers in the environments blue and green. Each has a private layer, a public one with a hidden row and
// a hidden column, passwords, and a commit that waits: blue's for approvals, green's for blue.
type markedCluster struct {
	*harness.Cluster
	t      *testing.T
	client *nodeClient
	// active and draft are deployments, by environment.
	active, draft map[string]string
	// head is the newest commit. In every environment, its deployment is still waiting for approvals or at a gate.
	head string

	mu       sync.Mutex
	messages strings.Builder // about blue
}

// No marker reaches anybody who may not see it, through any route or method, the log or a message. Those who may see the most ask
// first, so that the caches are full when the others come.
func TestNoMarkerLeaks(t *testing.T) {
	t.Parallel()
	requests := everyRequest(t)
	reading, changing := everyMethod(t)
	m := startMarked(t)
	m.head = strings.TrimSpace(m.Repo.Git("rev-parse", "HEAD"))
	var callers []*caller
	for _, grant := range []string{"admin@ENV", "approver@ENV", "deployer@ENV", "viewer@ENV", "reader@ENV", "reader@ENV/staff", "reader@ENV/open"} {
		for _, environment := range m.Environments {
			role, _, _ := strings.Cut(grant, "@")
			who := newCaller(strings.Replace(grant, "ENV", environment, 1), visibleTo(role), environment)
			if strings.HasSuffix(grant, "/open") {
				clear(who.may)
			}
			_, who.token = createToken(t, m.Cluster, who.name)
			callers = append(callers, who)
		}
	}
	mixed := newCaller("approver@green and viewer@blue", visibleTo("viewer"), "blue", "green")
	mixed.may["mark_green_draftvalue"] = false
	_, mixed.token = createToken(t, m.Cluster, "approver@green", "viewer@blue")
	callers = append(callers, mixed, &caller{name: "a stranger"}, &caller{name: "a wrong token", token: "wrong"})

	m.askAll(callers[:2], requests, reading)
	m.askAll(callers[2:], requests, reading)
	m.CLI("environment", "pause", "green", "--reason", "mark_green_reason").Expect(t, 0) // earlier, it would have hidden the gate
	m.askAll(callers, []string{"GET /health/ready"}, reading)
	m.askAll(callers, nil, changing)
	for _, who := range callers {
		for text, seen := range who.may {
			if !seen {
				t.Errorf("%s never saw %s, so the test does not look where it is", who.name, text)
			}
		}
	}

	names := []string{"layer", "title", "drafttitle", "reason"}
	m.search(newCaller("the log", names, "blue", "green"), "", m.Nodes[0].Log())
	var messages string
	harness.Eventually(t, harness.DeployWithin, func() error {
		m.mu.Lock()
		defer m.mu.Unlock()
		messages = m.messages.String()
		if !strings.Contains(messages, m.draft["blue"]) {
			return fmt.Errorf("no message about %s", m.draft["blue"])
		}
		return nil
	})
	m.search(newCaller("the messages about blue", names, "blue"), "", messages)
}

func startMarked(t *testing.T) *markedCluster {
	t.Helper()
	m := &markedCluster{t: t, active: map[string]string{}, draft: map[string]string{}}
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		m.mu.Lock()
		defer m.mu.Unlock()
		_, _ = io.Copy(&m.messages, r.Body)
	}))
	t.Cleanup(hook.Close)
	address := filepath.Join(t.TempDir(), "hook")
	if err := os.WriteFile(address, []byte(hook.URL), 0o600); err != nil {
		t.Fatal(err)
	}
	m.Cluster = harness.Start(t, harness.Options{
		Nodes: 1, Secure: true, Idle: true, Environments: []string{"blue", "green"},
		Policies: map[string]harness.Section{
			"blue":  {"RequiresApproval": false, "MinimumRiskLevelForApproval": "High", "MinimumApprovers": 2},
			"green": {"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical", "After": harness.Section{"Environment": "blue", "HealthyFor": "1s"}},
		},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Notifications"] = harness.Section{
				"hook": harness.Section{"Type": "webhook", "Url": "${file:" + address + "}", "Environments": []string{"blue"}},
				"chat": harness.Section{"Type": "slack", "Url": "${file:" + address + "}", "Environments": []string{"blue"}},
			}
		},
	})
	first := m.plant(false)
	m.Nodes[0].Start()
	for _, environment := range m.Environments {
		m.active[environment] = m.AwaitServed(environment, first).GetActiveDeploymentId()
	}
	m.CLI("environment", "pause", "blue", "--reason", "mark_blue_reason").Expect(t, 0)
	m.plant(true)
	for _, environment := range m.Environments {
		harness.Eventually(t, harness.DeployWithin, func() error {
			e, err := m.Environment(environment)
			if len(e.GetWaiting()) == 0 {
				return fmt.Errorf("nothing waits in %v: %v", e, err)
			}
			m.draft[environment] = e.GetWaiting()[0].GetId()
			return nil
		})
	}
	m.client = newNodeClient(t, m.Cluster, m.Nodes[0])
	return m
}

// plant commits the files of both environments. Their data are in the common folder, so that each could show the other's.
func (m *markedCluster) plant(draft bool) string {
	title := "Wells"
	value := "well"
	filter := "status = 'open'"
	database := ""
	if draft {
		title = "mark_ENV_drafttitle"
		value = "mark_ENV_draftvalue"
		filter = "status <> 'closed'"
		database = fmt.Sprintf(`,{"id":"db","type":"PostgreSQL","connectionString":"Host=127.0.0.1;Port=%d;Username=u;PSW=\"a;b mark_ENV_password\""}`, harness.TakePorts(m.t).Base())
	}
	points := func(properties ...string) string {
		for i, p := range properties {
			properties[i] = fmt.Sprintf(`{"type":"Feature","id":%d,"geometry":{"type":"Point","coordinates":[%d,10]},"properties":{%s}}`, i+1, 40*i, p)
		}
		return `{"type":"FeatureCollection","features":[` + strings.Join(properties, ",") + `]}`
	}
	for path, text := range map[string]string{
		"common/data/ENV-staff.geojson": points(`"mark_ENV_title":"mark_ENV_value"`),
		"common/data/ENV-wells.geojson": points(
			`"name":"`+value+`","status":"open","owner":"mark_ENV_column `+value+`"`, `"name":"mark_ENV_row `+value+`","status":"closed","owner":""`,
			`"name":"spring","status":"open","owner":"town"`),
		"common/ENV-owners.txt": "mark_ENV_column",
		"ENV/appsettings.json": `{"Ogc":{"Access":"public"},"ResponseCaching":{"Enabled":true,"Public":true},"Mail":{"Password":"mark_ENV_password ` + title + `"},
			"ConnectionStrings":{"Old":"Host=db;Password=it's mark_ENV_password"}}`,
		"ENV/datasources.json": `{"datasources":[{"id":"wells","type":"GeoJSON","path":"data/ENV-wells.geojson"},
			{"id":"staff","type":"GeoJSON","path":"data/ENV-staff.geojson"}` + database + `]}`,
		"ENV/metadata.json": `{"services":[
			{"id":"open","title":"Open","layers":[{"id":"wells","title":"` + title + `","datasource":"wells","geometryType":"Point","srid":4326,"filter":"` + filter + `",
				"properties":[{"name":"name","type":"string"},{"name":"status","type":"string"}]}]},
			{"id":"staff","title":"mark_ENV_title","access":"private","layers":[
				{"id":"mark_ENV_layer","title":"mark_ENV_title","datasource":"staff","geometryType":"Point","srid":4326}]}]}`,
	} {
		for _, environment := range m.Environments {
			m.Repo.Write("environments/"+strings.ReplaceAll(path, "ENV", environment), strings.ReplaceAll(text, "ENV", environment))
		}
	}
	return m.Repo.Commit("Publish")
}

// askAll lets each caller send the requests and call the methods, about everything in both environments.
func (m *markedCluster) askAll(callers []*caller, templates []string, methods []protoreflect.MethodDescriptor) {
	var requests []string
	for _, environment := range m.Environments {
		for _, layer := range []string{"wells", "mark_" + environment + "_layer"} {
			fill := strings.NewReplacer("{env}", environment, "{layer}", layer, "{deployment}", m.draft[environment], "{active}", m.active[environment])
			for _, template := range templates {
				requests = append(requests, fill.Replace(template))
			}
		}
	}
	slices.Sort(requests)
	requests = slices.Compact(requests)
	var asking sync.WaitGroup
	for _, who := range callers {
		asking.Go(func() {
			for _, request := range requests {
				m.send(who, request, "")
			}
			for _, method := range methods {
				for _, request := range m.messagesFor(method) {
					m.call(who, method, request)
					m.send(who, consoleRequest(method), protojson.Format(request))
				}
			}
		})
	}
	wait.DoneWithin(m.t, 5*wait.Limit, asking.Wait)
}

// messagesFor returns requests for a method that ask for as much as possible.
func (m *markedCluster) messagesFor(method protoreflect.MethodDescriptor) (requests []proto.Message) {
	for here, there := range map[string]string{"blue": "green", "green": "blue"} {
		if method.Name() == "WaitForCommit" {
			requests = append(requests, &pb.WaitForCommitRequest{Environment: here, Commit: m.head, Timeout: durationpb.New(0)})
			continue
		}
		for _, values := range []map[string]string{
			{}, {"environment": here, "name": here}, {"id": m.draft[here]}, {"id": m.active[here]}, {"id": m.draft[here], "data_source": "db"},
			{"id": m.draft[here], "against": m.active[here]}, {"id": m.draft[here], "against": m.active[there]}, {"id": m.draft[here], "configuration_of": there},
		} {
			values["reason"] = "a test"
			request := dynamicpb.NewMessage(method.Input())
			for i := range method.Input().Fields().Len() {
				field := method.Input().Fields().Get(i)
				if value := values[string(field.Name())]; value != "" && field.Kind() == protoreflect.StringKind {
					request.Set(field, protoreflect.ValueOfString(value))
				} else if strings.HasPrefix(string(field.Name()), "include_") && field.Kind() == protoreflect.BoolKind {
					request.Set(field, protoreflect.ValueOfBool(true))
				}
			}
			if !slices.ContainsFunc(requests, func(known proto.Message) bool { return proto.Equal(known, request) }) {
				requests = append(requests, request)
			}
		}
	}
	return requests
}

// watchFor is how long a watch is read. It sends the present state at once, and does not end by itself.
const watchFor = 500 * time.Millisecond

func (m *markedCluster) call(who *caller, method protoreflect.MethodDescriptor, request proto.Message) {
	within := harness.DeployWithin
	if method.IsStreamingServer() {
		within = watchFor
	}
	ctx, cancel := context.WithTimeout(m.t.Context(), within)
	defer cancel()
	text, _ := m.client.call(ctx, who.token, method, request)
	m.search(who, string(method.FullName()), text)
}

func (m *markedCluster) send(who *caller, line, body string) {
	ctx, cancel := context.WithTimeout(m.t.Context(), harness.DeployWithin)
	defer cancel()
	response, err := m.client.send(ctx, who.token, line, body)
	if err != nil {
		m.t.Errorf("%s: %v", who.name, err)
		return
	}
	if strings.HasPrefix(response.Header.Get("Content-Type"), "text/event-stream") {
		defer time.AfterFunc(watchFor, cancel).Stop()
	}
	answer := readResponse(response)
	m.search(who, line, answer)
	if !strings.Contains(response.Header.Get("Cache-Control"), "no-store") {
		m.search(&caller{name: "a shared cache"}, line, answer)
	}
}

// search fails the test for each marker in an answer that the caller may not see, and did not send.
func (m *markedCluster) search(who *caller, request, answer string) {
	for _, at := range marker.FindAllStringIndex(answer, -1) {
		text := answer[at[0]:at[1]]
		if _, may := who.may[text]; may {
			who.may[text] = true
		} else if !strings.Contains(request, text) {
			m.t.Errorf("%s sees %s in %s: %q", who.name, text, request, answer[max(0, at[0]-80):at[1]])
			return
		}
	}
}
