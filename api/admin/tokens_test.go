package admin

import (
	"slices"
	"testing"

	"google.golang.org/grpc/codes"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// All that is wrong with a request is said at once.
func TestTokensThatAreIncomplete(t *testing.T) {
	_, err := pb.NewTokenServiceClient(serve(t).conn).CreateToken(t.Context(), &pb.CreateTokenRequest{})
	if got := wantCode(t, err, codes.InvalidArgument, "INVALID_REQUEST"); !slices.Equal(got.fields, []string{"hash", "expires_at", "grants"}) {
		t.Errorf("wrong are %q", got.fields)
	}
}
