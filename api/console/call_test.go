package console

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	spb "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/honua-io/honua-gitops/api/admin"
)

func TestRefusals(t *testing.T) {
	people["stranger-token"] = admin.Identity{Name: "sam", Authentication: "oidc"}
	t.Cleanup(func() { delete(people, "stranger-token") })
	s := newSite(t)
	for name, test := range map[string]struct {
		method, path, who string
		status            int
		says              string
	}{
		"a file that is not there":     {"GET", "/ui/static/none.js", "", http.StatusNotFound, "not found"},
		"a GET of a method":            {"GET", "/ui/api/ClusterService/GetStatus", ada, http.StatusMethodNotAllowed, "with POST"},
		"a GET of no method":           {"GET", "/ui/api/ClusterService/Nothing", ada, http.StatusNotFound, "There is no such method."},
		"a method that takes a stream": {"POST", "/ui/api/ClusterService/RestoreSnapshot", ada, http.StatusNotFound, "only over gRPC"},
		"a method that sends a stream": {"POST", "/ui/api/ClusterService/SaveSnapshot", ada, http.StatusNotFound, "only over gRPC"},
		"events for somebody no role":  {"GET", "/ui/api/watch", "Bearer stranger-token", http.StatusForbidden, "sam has no role"},
		"a sign-in without an issuer":  {"GET", "/ui/login/start", "", http.StatusNotFound, "Auth.Oidc.ClientId"},
		"a preview that is turned off": {"GET", "/ui/preview/production-1", ada, http.StatusNotFound, "Ui.Preview"},
	} {
		if status, answer, _ := s.ask(test.method, test.path, "", "Authorization", test.who); status != test.status || !strings.Contains(answer, test.says) {
			t.Errorf("%s: %d %s", name, status, answer)
		}
	}
}

// A detail that this build does not know must not hide the error itself.
func TestErrorsWithUnknownDetails(t *testing.T) {
	s := newSite(t)
	recorder := httptest.NewRecorder()
	err := status.FromProto(&spb.Status{Code: int32(codes.NotFound), Message: "no such thing", Details: []*anypb.Any{{TypeUrl: "type.googleapis.com/example.Newer"}}}).Err()
	s.handler.refuse(recorder, httptest.NewRequest(http.MethodGet, "/ui/", nil), err)
	if recorder.Code != http.StatusNotFound || !strings.Contains(recorder.Body.String(), "no such thing") {
		t.Errorf("%d %s", recorder.Code, recorder.Body)
	}
}
