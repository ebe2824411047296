package console

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

func servedOpenAPI(t *testing.T, s *site) *openapi3.T {
	t.Helper()
	status, body, header := s.ask("GET", "/ui/api/openapi.json", "") // without credentials
	if status != http.StatusOK || header.Get("Content-Type") != "application/json" {
		t.Fatalf("%d %s", status, header)
	}
	document, err := openapi3.NewLoader().LoadFromData([]byte(body))
	if err != nil {
		t.Fatal(err)
	}
	return document
}

// A method is in the document exactly if it responds over HTTP. Those that stream, and those of nodes, get 404.
func TestOpenAPIHasExactlyTheServedMethods(t *testing.T) {
	s := newSite(t)
	document := servedOpenAPI(t, s)
	if err := document.Validate(t.Context()); err != nil {
		t.Error(err)
	}
	var served []string
	protoregistry.GlobalFiles.RangeFilesByPackage("honua.gitops.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				path := "/" + string(service.Name()) + "/" + string(service.Methods().Get(j).Name())
				if status, _, _ := s.ask("POST", "/ui/api"+path, "{}"); status != http.StatusNotFound {
					served = append(served, path)
				}
			}
		}
		return true
	})
	slices.Sort(served)
	if documented := slices.Sorted(maps.Keys(document.Paths.Map())); len(served) == 0 || !slices.Equal(documented, served) {
		t.Errorf("check buf.gen.yaml, and run make proto: the document has\n%q, and the node serves\n%q", documented, served)
	}
}

func TestResponsesMatchTheOpenAPIDocument(t *testing.T) {
	s := newSite(t)
	s.cluster.Deploy("roads")
	id := s.cluster.Create("production", "roads")
	document := servedOpenAPI(t, s)
	for _, call := range []struct{ path, request, response string }{
		{"/EnvironmentService/ListEnvironments", `{}`, "200"},
		{"/DeploymentService/PlanDeployment", `{"id": "` + id + `"}`, "200"},
		{"/ClusterService/GetStatus", `{}`, "200"},
		{"/DeploymentService/GetDeployment", `{"id": "nothing"}`, "default"},
	} {
		status, body, _ := s.ask("POST", "/ui/api"+call.path, call.request, "Authorization", ada)
		var value any
		if err := json.Unmarshal([]byte(body), &value); err != nil || (status == http.StatusOK) != (call.response == "200") {
			t.Fatalf("%s: %d %s", call.path, status, body)
		}
		response := document.Paths.Value(call.path).Post.Responses.Value(call.response).Value
		if err := response.Content.Get("application/json").Schema.Value.VisitJSON(value); err != nil {
			t.Errorf("%s: %v", call.path, err)
		}
	}
}

func TestOpenAPIDescribesEveryFieldAndEnumValue(t *testing.T) {
	for name, schema := range servedOpenAPI(t, newSite(t)).Components.Schemas {
		if !strings.HasPrefix(name, apiPackage) {
			continue
		}
		for _, value := range schema.Value.Enum {
			if !strings.Contains(schema.Value.Description, "`"+value.(string)+"`: ") {
				t.Errorf("%s does not describe %s", name, value)
			}
		}
		for field, property := range schema.Value.Properties {
			if property.Value.Description == "" {
				t.Errorf("%s does not describe %s", name, field)
			}
		}
	}
}

// A script must not mistake the console's page for a response.
func TestUnknownAPIPathsAreNotFound(t *testing.T) {
	s := newSite(t)
	for _, path := range []string{
		"/ui/api", "/ui/api/", "/ui/api/swagger.json", "/ui/api/ClusterService", "/ui/api/ClusterService/", "/ui/api/ClusterService/GetStatus/more",
		"/ui/api/Nothing/GetStatus", "/ui/api/PeerService/Propose", "/ui/api/v1/deployments/production", "/ui/preview/", "/ui/preview/production-1/nothing",
	} {
		for _, method := range []string{"GET", "POST", "PUT", "DELETE"} {
			status, body, header := s.ask(method, path, "", "Authorization", ada, "Accept", "text/html")
			if status != http.StatusNotFound || header.Get("Content-Type") != "application/json" {
				t.Errorf("%s %s: %d %.80s", method, path, status, body)
			}
		}
	}
	if status, body, _ := s.ask("GET", "/ui/deployments/production-1", ""); status != http.StatusOK || !strings.Contains(body, "<html") {
		t.Errorf("a page of the console: %d %.80s", status, body)
	}
}
