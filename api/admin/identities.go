package admin

import (
	"cmp"
	"context"
	"slices"
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// identities is the IdentityService.
type identities struct {
	pb.UnimplementedIdentityServiceServer
	*core
}

// GetLoginConfig says where people sign in from a terminal.
func (s *identities) GetLoginConfig(context.Context, *pb.GetLoginConfigRequest) (*pb.GetLoginConfigResponse, error) {
	return cmp.Or(s.Login(), &pb.GetLoginConfigResponse{}), nil
}

// GetIdentity returns the caller.
func (s *identities) GetIdentity(ctx context.Context, _ *pb.GetIdentityRequest) (*pb.GetIdentityResponse, error) {
	i := identityOf(ctx)
	var roles []string
	for scope, role := range i.Roles {
		if !strings.HasPrefix(scope, ReaderPrefix) && scope != BackupKey {
			scope = role.String() + "@" + scope
		}
		roles = append(roles, strings.TrimSuffix(scope, "@"+AllEnvironments))
	}
	slices.Sort(roles)
	return &pb.GetIdentityResponse{
		Name: i.Name, Authentication: i.Authentication, Roles: roles, Groups: i.Groups, UnmatchedGroups: i.UnmatchedGroups,
	}, nil
}
