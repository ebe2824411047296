package auth_test

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/metadata"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/api/auth/authtest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestTokensOfJobs(t *testing.T) {
	type claims = map[string]any
	platform := func() *authtest.Issuer { return authtest.New(t, authtest.Products()["Dex"], time.Now) }
	github := platform()
	gitlab := platform()
	kubernetes := platform()
	verifier := func(issuer *authtest.Issuer, audience string) *auth.OIDC {
		o, err := auth.NewOIDC(auth.OIDCConfig{Issuer: issuer.URL, Audience: audience})
		if err != nil {
			t.Fatal(err)
		}
		return o
	}
	entry := func(name string, issuer *authtest.Issuer, role admin.Role, wanted map[string]string) auth.Workload {
		return auth.Workload{Name: name, Issuer: verifier(issuer, "honua"), Claims: wanted, Roles: auth.Grants{name: role}}
	}
	everything := auth.Grants{"*": admin.Admin}
	config := auth.Config{
		Tokens: fsm.NewStore(fsm.New()), Cluster: "gis", OIDC: verifier(gitlab, "people"),
		Identities: map[string]auth.Grants{authtest.Olga: everything}, Groups: map[string]auth.Grants{"main": everything},
		Workloads: []auth.Workload{
			entry("main", github, admin.Deployer, map[string]string{"repository": "city/gis", "ref": "refs/heads/main"}),
			entry("tags", github, admin.Approver, map[string]string{"repository": "city/gis", "ref": "refs/tags/v*.*-final"}),
			entry("lab", gitlab, admin.Viewer, map[string]string{"project_path": "city/gis", "ref_protected": "true", "runner_id": "7"}),
			entry("pod", kubernetes, admin.Viewer, map[string]string{"kubernetes.io/namespace": "gis", "kubernetes.io/serviceaccount/name": "etl"}),
		},
	}
	a, err := auth.New(config)
	if err != nil {
		t.Fatal(err)
	}
	action := claims{"aud": "honua", "sub": "repo:city/gis:ref:refs/heads/main", "repository": "city/gis", "ref": "refs/heads/main", "run_id": "1"}
	job := claims{"aud": "honua", "project_path": "city/gis", "ref_protected": "true", "runner_id": 7, "job_id": "1", "email": authtest.Olga, "groups": "main"}
	pod := func(namespace string) claims {
		return claims{"aud": []string{"honua"}, "kubernetes.io": claims{"namespace": namespace, "serviceaccount": claims{"name": "etl"}}}
	}
	with := func(base claims, name string, value any) claims {
		changed := maps.Clone(base)
		changed[name] = value
		return changed
	}
	for name, test := range map[string]struct{ token, want string }{
		"GitHub":                 {github.Sign(action), "workload:main map[main:deployer]"},
		"a tag":                  {github.Sign(with(action, "ref", "refs/tags/v1.2-final")), "workload:tags map[tags:approver]"},
		"a tag with another end": {github.Sign(with(action, "ref", "refs/tags/v1.2-final2")), "no entry"},
		"a tag without a middle": {github.Sign(with(action, "ref", "refs/tags/v1-final")), "no entry"},
		"a branch like a tag":    {github.Sign(with(action, "ref", "refs/heads/refs/tags/v1.2-final")), "no entry"},
		"another branch":         {github.Sign(with(action, "ref", "refs/heads/main2")), `claim ref is "refs/heads/main2"`},
		"another repository":     {github.Sign(with(action, "repository", "town/gis")), "no entry"},
		"no repository":          {github.Sign(with(action, "repository", nil)), "no entry"},
		"another audience":       {github.Sign(with(action, "aud", "cloud")), "another audience"},
		"expired":                {github.Sign(with(action, "exp", 1)), "expired"},
		"another platform":       {gitlab.Sign(action), "no entry"},
		"another platform's key": {gitlab.Sign(with(action, "iss", github.URL)), "signature"},
		"GitLab, with an email":  {gitlab.Sign(job), "workload:lab map[lab:viewer]"},
		"an unprotected branch":  {gitlab.Sign(with(job, "ref_protected", "false")), "no entry"},
		"the audience of people": {gitlab.Sign(with(job, "aud", "people")), "another audience"},
		"a person at GitLab":     {gitlab.Sign(claims{"aud": "people", "email": authtest.Olga}), authtest.Olga + " map[*:admin]"},
		"Kubernetes":             {kubernetes.Sign(pod("gis")), "workload:pod map[pod:viewer]"},
		"another namespace":      {kubernetes.Sign(pod("web")), "no entry"},
	} {
		who, err := a.Identify(metadata.NewIncomingContext(t.Context(), metadata.Pairs("authorization", "Bearer "+test.token)))
		if got := fmt.Sprint(who.Name, " ", who.Roles, err); !strings.Contains(got, test.want) {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
		if again, _ := a.Again(&pb.Caller{Identity: who.Name, Authentication: who.Authentication, Groups: who.Groups}); !maps.Equal(again.Roles, who.Roles) {
			t.Errorf("%s: the leader finds the roles %v", name, again.Roles)
		}
	}
	config.Workloads = []auth.Workload{entry("all", github, admin.Viewer, nil)}
	if _, err := auth.New(config); !errors.Is(err, auth.ErrConfig) {
		t.Errorf("an entry without claims: %v", err)
	}
}
