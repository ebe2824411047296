package server

import (
	"log/slog"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

type fullDisk struct{ durable.Disk }

func (fullDisk) CreateTemp(string, string) (string, durable.File, error) {
	return "", nil, syscall.ENOSPC
}

func TestCredentialsOutliveTheProcess(t *testing.T) {
	cluster, path, now := admintest.New(t), filepath.Join(t.TempDir(), "credentials.json"), admintest.Epoch
	open := func(store *fsm.Store, disk durable.FS, connected bool) *credentialStore {
		c := &credentialStore{
			store: store, files: durable.Files{FS: disk}, path: path, logger: slog.New(slog.DiscardHandler), limit: time.Hour,
			now: func() time.Time { return now }, connected: func() bool { return connected },
		}
		c.load()
		c.save(connected)
		return c
	}
	startAlone := func() *credentialStore { return open(fsm.NewStore(fsm.New()), durable.Unwritten{}, false) }
	header := func(id string) fsm.Header {
		return fsm.Header{RequestID: id, IssuedAt: admintest.Epoch.UnixMilli(), Caller: &pb.Caller{Identity: "root"}}
	}
	id := cluster.Apply(header("create"), &pb.Payload{Command: &pb.Payload_CreateToken{CreateToken: &pb.CreateTokenCommand{
		Hash: make([]byte, 32), ExpiresAtMs: now.Add(48 * time.Hour).UnixMilli(), Grants: []*pb.GrantValue{{Environment: "*", Role: pb.RoleValue_ROLE_VALUE_VIEWER}},
	}}}).Message
	expect := func(when string, known, upToDate bool) {
		t.Helper()
		if c := startAlone(); (c.State().Token(id) != nil) != known || c.upToDate() != upToDate {
			t.Errorf("%s: token %v, up to date %t", when, c.State().Token(id), c.upToDate())
		}
	}
	expect("without a file", false, false)
	open(cluster.Store(), durable.Disk{}, true)
	now = now.Add(59 * time.Minute)
	open(cluster.Store(), fullDisk{}, true)
	expect("on a full disk", true, true)
	open(cluster.Store(), durable.Disk{}, false)
	now = now.Add(time.Minute)
	expect("an hour after the last leader", true, false)
	open(cluster.Store(), durable.Disk{}, true)
	expect("after another leader", true, true)
	cluster.Apply(header("revoke"), &pb.Payload{Command: &pb.Payload_RevokeToken{RevokeToken: &pb.RevokeTokenCommand{TokenId: id}}})
	open(cluster.Store(), fullDisk{}, true)
	expect("after a revocation that the disk did not take", false, false)
}
