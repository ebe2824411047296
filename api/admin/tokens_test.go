package admin

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/timestamppb"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

// All that is wrong with a request is said at once.
func TestTokensThatAreIncomplete(t *testing.T) {
	_, err := pb.NewTokenServiceClient(serve(t).conn).CreateToken(t.Context(), &pb.CreateTokenRequest{})
	if got := wantCode(t, err, codes.InvalidArgument, "INVALID_REQUEST"); !slices.Equal(got.fields, []string{"hash", "expires_at", "grants"}) {
		t.Errorf("wrong are %q", got.fields)
	}
}

func TestTokensOfReaders(t *testing.T) {
	a := serve(t)
	client := pb.NewTokenServiceClient(a.conn)
	create := func(grants ...*pb.Grant) (*pb.CreateTokenResponse, error) {
		return client.CreateToken(t.Context(), &pb.CreateTokenRequest{Identity: "map", Hash: make([]byte, 32), ExpiresAt: timestamppb.New(epoch.Add(time.Hour)), Grants: grants})
	}
	const reader = pb.Role_ROLE_READER
	for _, wrong := range []*pb.Grant{
		{Role: pb.Role_ROLE_VIEWER, Environment: "production", Service: "roads"}, {Role: reader, Service: "roads"}, {Role: reader, Environment: "production", Service: "a/b"},
		{}, {Role: 99},
	} {
		if _, err := create(wrong); len(clientErrorOf(t, err).fields) != 1 {
			t.Errorf("%v: %v", wrong, err)
		}
	}
	created := must(create(&pb.Grant{Role: pb.Role_ROLE_DEPLOYER}, &pb.Grant{Role: reader, Environment: "development"}, &pb.Grant{Role: reader, Environment: "production", Service: "Roads"}))(t)
	prototest.Equal(t, &pb.Token{Grants: created.GetToken().GetGrants()}, `grants { role: ROLE_DEPLOYER }
		grants { role: ROLE_READER environment: "development" } grants { role: ROLE_READER environment: "production" service: "roads" }`)
	prototest.Has(t, must(client.ListTokens(t.Context(), &pb.ListTokensRequest{}))(t), `tokens { id: %q }`, created.GetToken().GetId())
	must(client.RevokeToken(t.Context(), &pb.RevokeTokenRequest{Id: created.GetToken().GetId()}))(t)
	prototest.Has(t, must(client.ListTokens(t.Context(), &pb.ListTokensRequest{}))(t), `applied_index: %d`, a.state().Index())
}
