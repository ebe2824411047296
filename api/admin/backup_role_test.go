package admin

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func TestRoleBackupSavesBackupsAndNothingElse(t *testing.T) {
	job := Identity{Name: "cron", Authentication: "token", Roles: map[string]Role{BackupKey: NoRole}}
	a := serveWithData(t, as(job))
	if file, err := a.save(t); err != nil || len(file) == 0 {
		t.Errorf("the backup has %d bytes: %v", len(file), err)
	}
	for method, need := range methods {
		if need.public || strings.HasSuffix(method, "/SaveSnapshot") || strings.HasSuffix(method, "/GetIdentity") {
			continue
		}
		err := a.conn.Invoke(t.Context(), method, &emptypb.Empty{}, &emptypb.Empty{})
		if err == nil || clientErrorOf(t, err).code != codes.PermissionDenied {
			t.Errorf("%s: %v", method, err)
		}
	}
	if job.Reads("production", "staff") {
		t.Error("the role reads private layers")
	}
	who := must(pb.NewIdentityServiceClient(a.conn).GetIdentity(t.Context(), &pb.GetIdentityRequest{}))(t)
	prototest.Has(t, who, `roles: "backup"`)
}

func createTokenWith(t *testing.T, a *api, grants ...*pb.Grant) (*pb.CreateTokenResponse, error) {
	return pb.NewTokenServiceClient(a.conn).CreateToken(t.Context(), &pb.CreateTokenRequest{
		Identity: "cron", Hash: make([]byte, 32), ExpiresAt: timestamppb.New(epoch.Add(time.Hour)), Grants: grants,
	})
}

func TestTokenWithTheRoleBackupTakesNoEnvironment(t *testing.T) {
	a := serve(t)
	if _, err := createTokenWith(t, a, &pb.Grant{Role: pb.Role_ROLE_BACKUP, Environment: "production"}); len(clientErrorOf(t, err).fields) != 1 {
		t.Errorf("with an environment: %v", err)
	}
	created := must(createTokenWith(t, a, &pb.Grant{Role: pb.Role_ROLE_BACKUP}))(t)
	prototest.Equal(t, &pb.Token{Grants: created.GetToken().GetGrants()}, `grants { role: ROLE_BACKUP }`)
}

func TestTokenWithTheRoleBackupNeedsItsFormat(t *testing.T) {
	node := newOneNode(t)
	node.Node = admintest.NewInFormat(t, format.BackupRole-1)
	a := serve(t, func(c *Config) {
		c.Proposer = node
		c.Reader = node
		c.Store = node.Store()
	})
	_, err := createTokenWith(t, a, &pb.Grant{Role: pb.Role_ROLE_VIEWER}, &pb.Grant{Role: pb.Role_ROLE_BACKUP})
	if err == nil || clientErrorOf(t, err).code != codes.FailedPrecondition || !strings.Contains(err.Error(), "finish-upgrade") {
		t.Errorf("before the upgrade is finished: %v", err)
	}
	node.Raise(format.BackupRole)
	must(createTokenWith(t, a, &pb.Grant{Role: pb.Role_ROLE_BACKUP}))(t)
}
