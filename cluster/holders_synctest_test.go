package cluster

import (
	"errors"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// retainFiles records a version with the files "held" and "lost". holds makes a node a holder of the first.
func (l *lab) retainFiles(leader *machine) (holds func(*machine)) {
	decide := func(payload *pb.Payload) {
		result, err := leader.propose(5*time.Second, Command{Term: leader.node.Status().Term, Payload: payload})
		if err = errors.Join(err, result.Err()); err != nil {
			l.t.Fatal(err)
		}
	}
	held := bundle.Reference{Path: "held", SHA256: bundle.Digest([]byte("held")), Size: 4}
	lost := bundle.Reference{Path: "lost", SHA256: bundle.Digest([]byte("lost")), Size: 4}
	holds = func(m *machine) {
		decide(&pb.Payload{Command: &pb.Payload_RecordData{RecordData: &pb.RecordData{
			NodeId: m.cfg.NodeID, Incarnation: m.node.Incarnation(), Index: leader.node.Store().State().Index(), Held: []string{held.SHA256},
		}}})
	}
	encoded, err := bundle.Encode([]bundle.File{held.File(), lost.File()})
	if err != nil {
		l.t.Fatal(err)
	}
	decide(fsm.ReserveData("", "x", "", []bundle.Reference{held, lost})[0])
	decide(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
		UploadId: "u", Digest: bundle.Digest(encoded), Total: 1, RawSize: int64(len(encoded)), Data: bundle.Compress(encoded),
	}}})
	return holds
}

func TestI20LearnerVotesOnlyWithTheDataFiles(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		holds := l.retainFiles(leader)
		holds(leader)
		learner := l.machine("d", joiner).start()
		l.settle(learner)
		time.Sleep(30 * time.Second)
		if got := leader.suffrage("d"); got != "nonvoter" {
			l.t.Errorf("without the file it is %q", got)
		}
		holds(learner)
		l.eventually(5*time.Second, "it is promoted", func() bool { return leader.suffrage("d") == "voter" })
	})
}

func TestTwoRemovalsAtOnceLeaveAHolder(t *testing.T) {
	t.Run("at the leader", func(t *testing.T) { removeBothHolders(t, false) })
	t.Run("forwarded", func(t *testing.T) { removeBothHolders(t, true) })
}

func removeBothHolders(t *testing.T, forwarded bool) {
	bubble(t, func(l *lab) {
		all := l.three()
		leader := l.awaitLeader()
		holds, asked := l.retainFiles(leader), leader
		if forwarded {
			asked = l.machine("d", joiner).start()
		}
		holders := slices.DeleteFunc(slices.Clone(all[:]), func(m *machine) bool { return m == leader })
		holds(holders[0])
		holds(holders[1])
		l.settle(asked)
		outcomes := make(chan error, len(holders))
		for _, m := range holders {
			go func() {
				_, err := asked.node.RemoveUnlessLastHolder(l.t.Context(), nil, m.cfg.NodeID)
				outcomes <- err
			}()
		}
		if one, other := <-outcomes, <-outcomes; (one == nil) == (other == nil) || !errors.Is(errors.Join(one, other), ErrLastHolder) {
			l.t.Fatalf("%v, and %v", one, other)
		}
		last := holders[slices.IndexFunc(holders, func(m *machine) bool { return leader.suffrage(m.cfg.NodeID) == "voter" })]
		if _, err := asked.node.Remove(l.t.Context(), nil, last.cfg.NodeID); err != nil {
			l.t.Errorf("by force: %v", err)
		}
	})
}

func TestRecoveryListsWhatOnlyLostNodesHave(t *testing.T) {
	bubble(t, func(l *lab) {
		all := l.three()
		l.retainFiles(l.awaitLeader())(all[0])
		time.Sleep(5 * time.Second)
		for _, m := range all {
			m.kill()
		}
		for m, want := range map[*machine][]string{all[0]: nil, all[1]: {"held"}} {
			done, err := Recover(m.cfg.NodeID, m.cfg.DataDirectory, m.cfg.RaftAdvertise, slog.New(slog.DiscardHandler))
			if err != nil || !slices.EqualFunc(done.MissingData, want, func(f *fsm.DataFile, path string) bool { return f.Path == path }) {
				l.t.Errorf("%s lacks %v, %v", m.cfg.NodeID, done.MissingData, err)
			}
		}
	})
}
