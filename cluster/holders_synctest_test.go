package cluster

import (
	"errors"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestI20LearnerVotesOnlyWithTheDataFiles(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		decide := func(payload *pb.Payload) {
			result, err := leader.propose(5*time.Second, Command{Term: leader.node.Status().Term, Payload: payload})
			if err = errors.Join(err, result.Err()); err != nil {
				l.t.Fatal(err)
			}
		}
		held := bundle.Reference{Path: "held", SHA256: bundle.Digest([]byte("held")), Size: 4}
		lost := bundle.Reference{Path: "lost", SHA256: bundle.Digest([]byte("lost")), Size: 4}
		holds := func(m *machine) {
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
