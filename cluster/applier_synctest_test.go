package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// diverge changes a node's state without changing its index, as a flipped bit in memory would.
func (m *machine) diverge() {
	m.lab.t.Helper()
	for n := range 20 {
		if m.tryDiverge(fmt.Sprintf("next %d", n)) {
			return
		}
	}
	m.lab.t.Fatal("something else always came between")
}

// tryDiverge returns false if the next log entry was not its own but, for example, one that the cluster proposed
// itself.
func (m *machine) tryDiverge(next string) bool {
	m.lab.t.Helper()
	state := m.node.Store().State()
	data, err := fsm.Encode(fsm.Header{RequestID: "rogue", IssuedAt: time.Now().UnixMilli(), ProposedAt: time.Now().UnixMilli()},
		&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "nobody said so"}}})
	if err != nil {
		m.lab.t.Fatal(err)
	}
	// The cluster's next entry gets this index, but this node already has another one there.
	rogue, _, err := fsm.Apply(state, fsm.Entry{Index: state.Index() + 1, Term: state.Meta().Term, Data: data})
	if err != nil {
		m.lab.t.Fatal(err)
	}
	index := m.lab.leader().mustPropose(next).Index
	m.lab.eventually(5*time.Second, "all have it", func() bool { return m.node.Store().State().Index() >= index })
	if index != rogue.Index() || m.node.Store().State().Index() != index {
		return false
	}
	var snapshot bytes.Buffer
	if err := fsm.WriteSnapshot(&snapshot, rogue); err != nil {
		m.lab.t.Fatal(err)
	}
	if err := m.node.applier.Restore(io.NopCloser(&snapshot)); err != nil {
		m.lab.t.Fatal(err)
	}
	return true
}

// A node whose state differs from that of the majority stops applying entries and says why (I11). After a restart it
// has the right state again; the others continue.
func TestI11MinorityQuarantinesItself(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		odd := l.followers()[0]
		before := odd.node.Incarnation()
		odd.diverge()
		var err error
		l.eventually(time.Minute, "the odd one ends", func() bool {
			select {
			case err = <-odd.done:
				return true
			default:
				return false
			}
		})
		odd.cancel = nil
		if !errors.Is(err, errDiverged) {
			t.Fatalf("it ended with %v", err)
		}
		l.awaitLeader().mustPropose("the others go on")
		if content, err := os.ReadFile(filepath.Join(odd.cfg.DataDirectory, string(identity.Quarantine))); err != nil || len(content) == 0 {
			t.Fatalf("%q, %v", content, err)
		}
		odd.start()
		l.settle(odd)
		if odd.node.Incarnation() == before {
			t.Error("it came back as the same incarnation")
		}
		l.eventually(time.Minute, "it votes again", func() bool { return l.awaitLeader().suffrage(odd.cfg.NodeID) == "voter" })
		leader := l.awaitLeader()
		l.eventually(10*time.Second, "the states are equal", func() bool {
			a := leader.node.Store().State()
			b := odd.node.Store().State()
			return a.Index() == b.Index() && a.Hash() == b.Hash()
		})
		if _, err := os.Stat(filepath.Join(odd.cfg.DataDirectory, identity.QuarantineFolder, storage.LogFile)); err != nil {
			t.Errorf("the archive is not there: %v", err)
		}
	})
}

// A node whose state differs continues unless a majority disagrees with it.
func TestNodeKeepsRunningUnlessAMajorityDiffers(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		fs := l.followers()
		gone := fs[0]
		odd := fs[1]
		gone.kill()
		l.settle(odd)
		odd.diverge()
		time.Sleep(2 * time.Minute)
		select {
		case err := <-odd.done:
			t.Fatalf("it ended: %v", err)
		default:
		}
	})
}

func TestEqualStatesPassTheComparison(t *testing.T) {
	bubble(t, func(l *lab) {
		m := l.three()[0]
		time.Sleep(time.Second)
		state := m.node.Store().State()
		index := state.Index()
		own := state.Hash()
		if err := m.node.checker.Compare(l.t.Context(), index, own); err != nil {
			l.t.Error(err)
		}
		if err := m.node.checker.Compare(l.t.Context(), index, [32]byte{1}); !errors.Is(err, errDiverged) || !strings.Contains(err.Error(), "2 of 3 voters") {
			l.t.Error(err)
		}
	})
}
