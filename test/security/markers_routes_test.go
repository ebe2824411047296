package security

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// The requests below have these placeholders: {env}, {layer}, {deployment}, and {ogc} for each path of ogcRoutes.

// httpRoutes returns requests for each pattern of the node's routers.
func httpRoutes() map[string][]string {
	return map[string][]string{
		"/": {"GET /"}, "/metrics": {"GET /metrics"}, "/webhooks/git": {"POST /webhooks/git"},
		"/health/live": {"GET /health/live"}, "/health/ready": {"GET /health/ready"}, "/health/gitops": {"GET /health/gitops"},
		"/ogc": {"GET /ogc", "GET /ogc?login"}, "/ogc/": {"GET /ogc/collections", "GET /ogc/collections/{layer}/items"},
		"/v1/ogc": {"GET /v1/ogc"}, "/v1/ogc/": {"GET /v1/ogc/collections", "GET /v1/ogc/staff/collections/{layer}/items"},
		"/environments/": {"GET /environments/{env}/ogc{ogc}", "OPTIONS /environments/{env}/ogc/collections/{layer}"},
		"/ui/":           {"PUT /ui/"}, "GET /ui/": {"GET /ui/layers/{env}/{layer}"},
		"/ui/static/": {"GET /ui/static/page.js"}, "GET /ui/static/": {"GET /ui/static/page.js"},

		"/ui/api": {"GET /ui/api"}, "/ui/api/": {"GET /ui/api/{layer}"}, "/ui/preview/": {"GET /ui/preview/{deployment}/nothing"},

		"/ui/api/{service}/{method}": {"GET /ui/api/EnvironmentService/GetEnvironment?name={env}"}, // and POST with each gRPC method
		"GET /ui/api/openapi.json":   {"GET /ui/api/openapi.json"},
		"GET /ui/api/watch":          {"GET /ui/api/watch"},
		"GET /ui/api/layers":         {"GET /ui/api/layers", "GET /ui/api/layers?environment={env}"},
		"GET /ui/api/usage":          {"GET /ui/api/usage?environment={env}&layer={layer}"},
		"GET /ui/api/session":        {"GET /ui/api/session"},
		"POST /ui/api/session":       {"POST /ui/api/session"},
		"DELETE /ui/api/session":     {"DELETE /ui/api/session"},
		"GET /ui/login/start":        {"GET /ui/login/start"},
		"GET /ui/login/callback":     {"GET /ui/login/callback"},

		"GET /ui/preview/{deployment}":                 {"GET /ui/preview/{deployment}"},
		"GET /ui/preview/{deployment}/changes/{layer}": {"GET /ui/preview/{deployment}/changes/{layer}"},
		"GET /ui/preview/{deployment}/columns/{layer}": {"GET /ui/preview/{deployment}/columns/{layer}?read=true"},
		"GET /ui/preview/{deployment}/ogc":             {"GET /ui/preview/{deployment}/ogc"},
		"GET /ui/preview/{deployment}/ogc/":            {"GET /ui/preview/{deployment}/ogc{ogc}"},
	}
}

// ogcRoutes returns paths for each route of package ogc.
func ogcRoutes() map[string][]string {
	const (
		layer = "/collections/{layer}"
		tiles = "/collections/{layer}/tiles/WebMercatorQuad"
	)
	return map[string][]string{
		"unknown": {layer + "/nothing", layer + "/nothing?f=html"}, "landing": {"", "?f=html"}, "conformance": {"/conformance"}, "api": {"/api", "/api?f=html"},
		"collections": {"/collections", "/collections?f=html", "/collections?limit=1&offset=1", "/collections?q=e&f=html"},
		"collection":  {layer, layer + "?f=html"},
		"queryables":  {layer + "/queryables"}, "sortables": {layer + "/sortables"}, "schema": {layer + "/schema"}, "feature-schema": {layer + "/schema/feature"},
		"items": {
			layer + "/items", layer + "/items?f=html", layer + "/items?f=csv", layer + "/items?f=gpkg", layer + "/items?status=closed",
			layer + "/items?properties=owner", layer + "/items?sortby=owner&limit=1", layer + "/items?f=html&limit=1&limit=2", "/collections/staff::{layer}/items",
		},
		"item":             {layer + "/items/1", layer + "/items/2", layer + "/items/1?f=html"},
		"file":             {layer + "/files/{layer}.gpkg", layer + "/files/{layer}.parquet"},
		"tile-matrix-sets": {"/tileMatrixSets"}, "tile-matrix-set": {"/tileMatrixSets/WebMercatorQuad"},
		"tilesets": {layer + "/tiles"}, "tileset": {tiles, tiles + "?f=tilejson"},
		"tile": {tiles + "/0/0/0", tiles + "/0/0/0?filter=status%3D%27closed%27"},
	}
}

// The gRPC methods, by whether they change anything. Those between nodes count as changes.
const (
	readingMethods = `ListDeployments GetDeployment WatchDeployments PlanDeployment ListEnvironments GetEnvironment ListActivations CheckDrift
		WatchEnvironments GetStatus ListMembers SaveSnapshot ListGossipKeys ListAuditRecords VerifyAuditChain ListDataFiles ListTokens GetSettings
		ListArchivedAuditRecords CollectDebug ListNotifications GetLoginConfig GetIdentity GetRollback
		ListCapturedTables ListCaptures GetCapture WaitForCommit`
	changingMethods = `CancelDeployment RetryDeployment ApproveDeployment RejectDeployment RollbackDeployment OpenDataSource SyncEnvironment
		PauseEnvironment ResumeEnvironment EndHold ImportEnvironment AddServer RemoveServer RestoreSnapshot TransferLeadership FinishUpgrade ChangeGossipKey
		RemoveDataFile CreateToken RevokeToken ApplySettings TestNotification RetryNotification SkipNotification RenewSession EndSession Join
		GetPeerState Propose GetReadIndex Remove GetStateHash Transfer RaiseFormat ChangeKeyring Stage Verify GetNodeStatus InspectDrift FetchBlob
		ConfirmLeaderLoss EndorseCandidate ReportTermEnd Leave CheckRepository Probe
		TakeCaptures ApproveCapture RejectCapture RollbackCapture EraseCaptures RemoveEnvironment UnapproveDeployment ReportTest RepublishEnvironment`
)

// everyMethod returns the methods of all services, and fails for one that the lists above lack.
func everyMethod(t *testing.T) (reading, changing []protoreflect.MethodDescriptor) {
	t.Helper()
	protoregistry.GlobalFiles.RangeFilesByPackage("honua.gitops.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			methods := file.Services().Get(i).Methods()
			for j := range methods.Len() {
				m := methods.Get(j)
				switch {
				case slices.Contains(strings.Fields(readingMethods), string(m.Name())):
					reading = append(reading, m)
				case slices.Contains(strings.Fields(changingMethods), string(m.Name())):
					changing = append(changing, m)
				default:
					t.Errorf("the test does not know the method %s", m.FullName())
				}
			}
		}
		return true
	})
	return reading, changing
}

// everyRequest returns the requests for all HTTP routes. A ServeMux does not list its patterns, so they are read from the source.
func everyRequest(t *testing.T) (requests []string) {
	t.Helper()
	paths := lookUpRoutes(t, ogcRoutes(), `\broute[A-Z]\w* += (".*")`, "api/ogc")
	for _, request := range lookUpRoutes(t, httpRoutes(), `(?m)^\s*\w+\.Handle(?:Func)?\(([^,]+),`, "api/*", "cmd/honua/internal/server") {
		for _, path := range paths {
			requests = append(requests, strings.ReplaceAll(request, "{ogc}", path))
		}
	}
	slices.Sort(requests)
	return slices.Compact(requests)
}

// lookUpRoutes finds the routes in some packages, and returns what a table has for them. Both must have the same routes.
func lookUpRoutes(t *testing.T, table map[string][]string, pattern string, packages ...string) (found []string) {
	t.Helper()
	seen := map[string]bool{}
	for _, folder := range packages {
		files, _ := filepath.Glob(filepath.Join("..", "..", folder, "*.go"))
		for _, file := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(source, -1) {
				route, _ := strconv.Unquote(string(match[1]))
				_, seen[route] = table[route]
				if !seen[route] {
					t.Errorf("the test does not know the route %s of %s", match[1], file)
				}
			}
		}
	}
	for route, requests := range table {
		if !seen[route] {
			t.Errorf("no router has %s", route)
		}
		found = append(found, requests...)
	}
	return found
}
