package server

import (
	"log/slog"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

type fullDisk struct{ durable.Disk }

func (fullDisk) CreateTemp(string, string) (string, durable.File, error) {
	return "", nil, syscall.ENOSPC
}

func TestCredentialsOutliveTheProcess(t *testing.T) {
	cluster := admintest.New(t)
	path := filepath.Join(t.TempDir(), "credentials.json")
	now := admintest.Epoch
	open := func(store *fsm.Store, disk durable.FS, connected bool) *credentialStore {
		c := &credentialStore{
			store: store, files: durable.Files{FS: disk}, path: path, logger: slog.New(slog.DiscardHandler), limit: time.Hour,
			now: func() time.Time { return now }, connected: func() bool { return connected },
			caughtUp: func() bool { return connected }, clock: clock.NewCluster(func() time.Time { return now }, func() int64 { return 0 }),
		}
		c.load()
		c.save(connected, false)
		return c
	}
	startAlone := func() *credentialStore { return open(fsm.NewStore(fsm.New()), durable.Unwritten{}, false) }
	header := func(id string) fsm.Header {
		return fsm.Header{RequestID: id, IssuedAt: admintest.Epoch.UnixMilli(), Caller: &pb.Caller{Identity: "root"}}
	}
	id := cluster.Apply(header("create"), &pb.Payload{Command: &pb.Payload_CreateToken{CreateToken: &pb.CreateTokenCommand{
		Hash: make([]byte, 32), ExpiresAtMs: now.Add(48 * time.Hour).UnixMilli(), Grants: []*pb.GrantValue{{Environment: "*", Role: pb.RoleValue_ROLE_VALUE_VIEWER}},
	}}}).TokenID()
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

// openStore starts the credentials of a node whose machine's clock shows a time.
func openStore(store *fsm.Store, path string, machine *time.Time, caughtUp *bool) *credentialStore {
	now := func() time.Time { return *machine }
	current := func() bool { return *caughtUp }
	c := &credentialStore{
		store: store, files: durable.Files{FS: durable.Disk{}}, path: path, logger: slog.New(slog.DiscardHandler), limit: 1000 * time.Hour,
		now: now, clock: clock.NewCluster(now, func() int64 { return 0 }), connected: current, caughtUp: current,
	}
	c.load()
	return c
}

func createToken(cluster *admintest.Node, expires time.Time) (id string) {
	header := fsm.Header{RequestID: "create", IssuedAt: admintest.Epoch.UnixMilli(), Caller: &pb.Caller{Identity: "root"}}
	return cluster.Apply(header, &pb.Payload{Command: &pb.Payload_CreateToken{CreateToken: &pb.CreateTokenCommand{
		Hash: make([]byte, 32), ExpiresAtMs: expires.UnixMilli(), Grants: []*pb.GrantValue{{Environment: "*", Role: pb.RoleValue_ROLE_VALUE_VIEWER}},
	}}}).TokenID()
}

// The log that a joining node replays has tokens that a later entry revokes.
func TestJoiningNodeHasNoTokensUntilItHasCaughtUp(t *testing.T) {
	cluster := admintest.New(t)
	id := createToken(cluster, admintest.Epoch.Add(time.Hour))
	caughtUp := false
	c := openStore(cluster.Store(), filepath.Join(t.TempDir(), "credentials.json"), new(admintest.Epoch), &caughtUp)
	if c.State().Token(id) != nil || !c.joining() {
		t.Error("the node has a token while it replays the log")
	}
	caughtUp = true
	if c.State().Token(id) == nil || c.joining() {
		t.Error("the node lacks a token after it has caught up")
	}
}

// I38. The machine's clock is a day slow, and the node crashes just after a token has expired.
func TestRestartRevivesNoExpiredToken(t *testing.T) {
	cluster := admintest.New(t)
	expires := admintest.Epoch.Add(time.Hour)
	createToken(cluster, expires)
	path := filepath.Join(t.TempDir(), "credentials.json")
	machine := admintest.Epoch.Add(-24 * time.Hour)
	c := openStore(cluster.Store(), path, &machine, new(true))
	c.clock.Set(admintest.Epoch.UnixMilli())
	c.save(true, false)
	machine = machine.Add(time.Hour)
	c.save(true, false)

	restarted := openStore(fsm.NewStore(fsm.New()), path, &machine, new(false))
	if now := restarted.clock.Latest(); now.Before(expires) {
		t.Errorf("credentials expire by %v, which is before %v", now, expires)
	}
}

// I34. A new cluster begins in the data directory of a lost one.
func TestTokensOfAnotherClusterAreForgotten(t *testing.T) {
	lost := admintest.New(t)
	id := createToken(lost, admintest.Epoch.Add(time.Hour))
	path := filepath.Join(t.TempDir(), "credentials.json")
	openStore(lost.Store(), path, new(admintest.Epoch), new(true)).save(true, false)

	first := &pb.InitCluster{ClusterId: "c2", ClusterName: "honua", SettingsDigest: "d1", Settings: &pb.SettingsValue{
		PollIntervalMs: 30_000, Environments: []*pb.EnvironmentValue{{Name: "prod", Branch: "main", Policy: &pb.PolicyValue{}}},
	}}
	command, err := fsm.Encode(fsm.Header{Term: 1, Proposer: "n1"}, &pb.Payload{Command: &pb.Payload_InitCluster{InitCluster: first}})
	if err != nil {
		t.Fatal(err)
	}
	store := fsm.NewStore(fsm.New())
	c := openStore(store, path, new(admintest.Epoch), new(false))
	if c.State().Token(id) == nil {
		t.Fatal("the file has no token")
	}
	if result, err := store.Apply(fsm.Entry{Index: 1, Term: 1, Data: command}); err != nil || result.Err() != nil {
		t.Fatal(err, result.Err())
	}
	if c.State().Token(id) != nil || c.upToDate() {
		t.Error("the node honours a token of the lost cluster")
	}
}
