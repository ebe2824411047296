package auth

import (
	"testing"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestReplacedRolesCountForTheNextCallAndOnTheLeader(t *testing.T) {
	r := newRig(t)
	job := Workload{Name: "ci", Issuer: &OIDC{}, Claims: map[string]string{"sub": "etl"}, Roles: Grants{"*": admin.Admin}}
	forwarded := []*pb.Caller{
		{Identity: "leaked", Authentication: ByCertificate, Groups: []string{"admin@*"}},
		{Identity: "olga@example.org", Authentication: ByOIDC, Groups: []string{"gis-approvers"}},
		{Identity: "workload:ci", Authentication: ByWorkload, Groups: []string{"ci"}},
	}
	for _, step := range []struct {
		roles Roles
		want  admin.Role
	}{
		{Roles{Groups: map[string]Grants{"gis-approvers": {"*": admin.Admin}}, Workloads: []Workload{job}}, admin.Admin},
		{Roles{Identities: map[string]Grants{"Leaked": {}}}, admin.NoRole},
	} {
		if err := r.SetRoles(step.roles); err != nil {
			t.Fatal(err)
		}
		identity, err := r.Identify(shown("", certificate("leaked", tlsfiles.RoleURI("gis", "admin", "*"))))
		if err != nil || identity.RoleIn("") != step.want {
			t.Errorf("the certificate has %v, %v; want %s", identity.Roles, err, step.want)
		}
		for _, caller := range forwarded {
			if identity, err := r.Again(caller); err != nil || identity.RoleIn("") != step.want {
				t.Errorf("on the leader, %s has %v, %v; want %s", caller.GetIdentity(), identity.Roles, err, step.want)
			}
		}
	}
}
