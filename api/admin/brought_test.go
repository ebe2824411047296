package admin

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The API names the deployment that brought a commit, but only while the environment serves that commit.
func TestWhichDeploymentBroughtACommit(t *testing.T) {
	a := serve(t)
	create := func(word string) string { return a.commit(t, admintest.Commit(word), titled(word, "Cadastre")) }
	check := func(when string, want map[string]string) {
		t.Helper()
		for word, id := range want {
			commit := strings.ToUpper(admintest.Commit(word)[:10])
			response, err := a.environments.GetEnvironment(t.Context(), &pb.GetEnvironmentRequest{Name: "development", Commit: commit})
			if got := response.GetBroughtBy().GetId(); err != nil || got != id {
				t.Errorf("%s, %s was brought by %q, not %q: %v", when, word, got, id, err)
			}
		}
	}
	create("overtaken")
	create("also overtaken")
	first := create("first")
	check("before any activation", map[string]string{"first": ""})
	a.deploy(first)
	second := create("second")
	a.deploy(second)
	third := create("third")
	a.deploy(third)
	create("waiting")
	check("with three versions", map[string]string{
		"overtaken": first, "also overtaken": first, "first": first, "second": second, "third": third, "waiting": "", "unknown": "",
		"older": third, // every plan lists it
	})
	a.rollBack(second)
	check("after a rollback", map[string]string{"first": first, "second": second, "third": ""})
}
