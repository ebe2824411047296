package admin

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func TestIdentityIsShownAndRecorded(t *testing.T) {
	eve := Identity{
		Name: "eve", Authentication: "oidc", Source: "192.0.2.1:9", TokenID: "t1", Groups: []string{"gis"},
		Roles: map[string]Role{AllEnvironments: Viewer, "production": Admin, ReaderPrefix + "staging/roads": NoRole},
	}
	got := must(pb.NewIdentityServiceClient(serve(t, as(eve)).conn).GetIdentity(t.Context(), &pb.GetIdentityRequest{}))(t)
	prototest.Equal(t, got, `name: "eve" authentication: "oidc" groups: "gis" roles: ["admin@production", "reader@staging/roads", "viewer"]`)
	prototest.Equal(t, eve.caller("eve"), `identity: "eve" authentication: "oidc" source: "192.0.2.1:9" token_id: "t1" groups: "gis"`)
}
