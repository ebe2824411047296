package cluster

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
	"uuid"

	"google.golang.org/grpc"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// If a node cannot write an entry or its term, it leaves the cluster and its process keeps running. The others continue,
// and the node has acknowledged nothing that it lacks (I3, I15). It rejoins after a restart.
func TestNodeLeavesRaftWhenItsDiskFails(t *testing.T) {
	for name, write := range map[string]func(l *lab, m *machine){
		"an entry": func(l *lab, m *machine) { _, _ = l.leader().node.Propose(l.t.Context(), poll(uuid.New().String())) },
		"its term": func(l *lab, m *machine) { _ = l.leader().node.Transfer(l.t.Context(), nil, "") },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				var ms []*machine
				for i, id := range []string{"a", "b", "c"} {
					m := l.machine(id)
					m.disk = newFrailDisk(rand.New(rand.NewPCG(1, uint64(i))))
					m.cfg.Outlives = true
					ms = append(ms, m.start())
				}
				l.settle(ms...)
				m := l.followers()[0]
				m.disk.fail()
				write(l, m)
				select {
				case err := <-m.done:
					if !errors.Is(err, ErrDiskFailed) || m.disk.gaveUp.Load() {
						l.t.Fatalf("it ends with %v", err)
					}
				case <-time.After(10 * time.Second):
					l.t.Fatal("it does not leave")
				}
				m.cancel = nil
				l.eventually(10*time.Second, "the others have a leader", func() bool { return l.leader() != nil && l.leader() != m })
				l.leader().mustPropose(uuid.New().String())

				disk := m.disk
				m.disk = nil
				m.cfg.Aside = "the disk is full"
				m.start()
				conn, err := l.leader().node.Conn(m.cfg.NodeID)
				if err != nil {
					l.t.Fatal(err)
				}
				_, err = pb.NewPeerServiceClient(conn).GetReadIndex(l.t.Context(), &pb.GetReadIndexRequest{}, grpc.WaitForReady(true))
				if reason := AsideReason(err); reason != "the disk is full" {
					l.t.Errorf("others are told %q: %v", reason, err)
				}
				if _, err := m.node.Linearize(l.t.Context()); !errors.Is(err, ErrNoLeader) {
					l.t.Errorf("a read that needs the cluster: %v", err)
				}
				if err := m.stop(); err != nil {
					l.t.Fatal(err)
				}

				m.disk = disk
				m.cfg.Aside = ""
				m.start()
				l.settle(m)
				l.eventually(10*time.Second, "it has what it missed", func() bool {
					return m.node.Store().State().Index() == l.leader().node.Store().State().Index()
				})
			})
		})
	}
}

// AsideReason ignores its prefix in errors that do not come from a serve-only node.
func TestServeOnlyReasonIsParsedFromItsError(t *testing.T) {
	for err, want := range map[error]string{
		(&Node{cfg: Config{Aside: "no space"}}).Aside(): "no space", errors.New(serveOnlyPrefix + "no space"): "", fmt.Errorf("%w: none", ErrNoLeader): "",
	} {
		if got := AsideReason(err); got != want {
			t.Errorf("%v: %q", err, got)
		}
	}
}

// A node outlives only a disk that takes no writes. Anything else that is wrong with it ends the process.
func TestProcessSurvivesOnlyFailedWrites(t *testing.T) {
	for err, outlived := range map[error]bool{fmt.Errorf("%w: raft.db", ErrDiskFailed): true, ErrDamagedSnapshot: false} {
		ended := false
		failed := make(chan error, 1)
		(&Config{Outlives: true, Exit: func(error) { ended = true }}).diskFailureHandler(failed)(err)
		if ended == outlived || len(failed) == 1 != outlived {
			t.Errorf("%v: ended %t, outlived %d", err, ended, len(failed))
		}
	}
}
