package cluster

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/syntax/uuid"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestSpeaks(t *testing.T) {
	for _, test := range []struct {
		inForce, newest, oldest uint32
		word                    string
	}{
		{1, 1, 1, ""}, {1, 2, 1, ""}, {2, 2, 1, ""}, {1, 0, 0, ""},
		{2, 1, 1, "knows up to 1"}, {2, 0, 0, "knows up to 1"}, {1, 3, 2, "knows 2 and later"},
	} {
		err := speaks(test.inForce, test.newest, test.oldest)
		if (err == nil) != (test.word == "") || (err != nil && (!errors.Is(err, ErrFormat) || !strings.Contains(err.Error(), test.word))) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

// A node whose build is too old for the format in force is not admitted, and says why.
func TestOldBuildIsNotAdmitted(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		join := func(newest, oldest uint32) error {
			r := leader.node.joinRequest()
			r.NodeId, r.Incarnation, r.RaftAddress, r.Format, r.OldestFormat = "late", "late1", "10.0.0.9:7701", newest, oldest
			return leader.node.checkJoin(r)
		}
		if err := join(fsm.FormatVersion, fsm.OldestFormat); err != nil {
			l.t.Error(err)
		}
		if err := join(fsm.FormatVersion+1, fsm.FormatVersion+1); !errors.Is(err, ErrFormat) {
			l.t.Errorf("a build that dropped the format: %v", err)
		}
	})
}

// Commands of a format that is not in force, and unknown commands, never get into the log, so that no node halts
// because of them.
func TestLaterCommandsNeverSplitTheCluster(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		l.awaitLeader()
		unknown := &pb.Payload{}
		unknown.ProtoReflect().SetUnknown([]byte{0xfa, 0x3f, 0x00}) // field 1023 stands for a command of a later build
		pause := &pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "r"}}}
		for _, m := range ms {
			for _, c := range []struct {
				format  uint32
				payload *pb.Payload
			}{{fsm.FirstFormat, unknown}, {fsm.FormatVersion + 1, pause}} {
				data, err := fsm.Encode(fsm.Header{
					Format: c.format, RequestID: uuid.NewV4(), IssuedAt: time.Now().UnixMilli(), ProposedAt: time.Now().UnixMilli(),
				}, c.payload)
				if err != nil {
					l.t.Fatal(err)
				}
				ctx, cancel := context.WithTimeout(l.t.Context(), time.Second)
				_, err = m.node.attempt(ctx, data)
				cancel()
				if !errors.Is(err, ErrUnapplicable) {
					l.t.Errorf("%s, format %d: %v", m.cfg.NodeID, c.format, err)
				}
			}
		}
		for _, m := range ms {
			if err := m.node.applier.Err(); err != nil {
				l.t.Error(err)
			}
		}
	})
}

func TestLeaderFinishesAnUpgradeItself(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		if result, err := l.leader().node.FinishUpgrade(l.t.Context(), nil); err != nil || result.Refusal == nil || result.Refusal.Reason != "format_in_force" {
			l.t.Errorf("%+v, %v", result, err)
		}
	})
}
