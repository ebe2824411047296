package transport

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// receive passes a request to a node whose Raft answers with respond, and returns what the sender gets. It runs in a
// synctest bubble, which waits for the goroutines of the request.
func receive(cfg Config, request raft.RPC, respond func(raft.RPC) any) raft.RPCResponse {
	stream := &streamLayer{cfg: cfg, closing: make(chan struct{})}
	defer close(stream.closing)

	responses := make(chan raft.RPCResponse, 2) // a second response must not block
	request.RespChan = responses
	in := newInbound(stream)
	in.deliver(request)
	for {
		synctest.Wait() // so a request that was refused cannot reach Raft unnoticed
		select {
		case delivered := <-in.inbox.Requests():
			delivered.Respond(respond(delivered), nil)
		default:
			return <-responses
		}
	}
}

// I15: a node that has just joined takes no part in elections, but must get the entries that end its abstention.
func TestAbstainingNodeRefusesOnlyElections(t *testing.T) {
	for name, test := range map[string]struct {
		command  any
		election bool
	}{
		"a pre-vote": {&raft.RequestPreVoteRequest{}, true},
		"a vote":     {&raft.RequestVoteRequest{}, true},
		"a handover": {&raft.RequestVoteRequest{LeadershipTransfer: true}, true},
		"TimeoutNow": {&raft.TimeoutNowRequest{}, true},
		"an entry":   {&raft.AppendEntriesRequest{Entries: []*raft.Log{{}}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				for _, abstains := range []bool{true, false} {
					cfg := Config{Hooks: Hooks{Abstains: func() bool { return abstains }}}
					delivered := false
					response := receive(cfg, raft.RPC{Command: test.command}, func(raft.RPC) any {
						delivered = true
						return nil
					})
					refused := abstains && test.election
					if delivered == refused || errors.Is(response.Error, errAbstains) != refused {
						t.Errorf("abstains: %t, Raft got the request: %t, error: %v", abstains, delivered, response.Error)
					}
				}
			})
		})
	}
}

// followerDisk is a SnapshotStore whose log gains the entry 90 of term 2 at a certain step.
type followerDisk struct {
	gainsAt  string
	hasEntry bool
	spooled  bool
}

func (d *followerDisk) reach(step string) { d.hasEntry = d.hasEntry || step == d.gainsAt }

func (d *followerDisk) HasCommitted(index, term uint64) (bool, error) {
	return d.hasEntry && index == 90 && term == 2, nil
}

func (d *followerDisk) Spool(content io.Reader, size int64) (io.ReadCloser, error) {
	d.spooled = true
	d.reach("transfer")
	var file bytes.Buffer
	_, err := io.CopyN(&file, content, size)
	return io.NopCloser(&file), err
}

// I36: a retry of the request, or the entries themselves, can overtake a snapshot until Raft has answered the heartbeat.
func TestSnapshotIsInstalledOnlyIfTheNodeLacksItsEntries(t *testing.T) {
	const content = "snapshot"
	for name, test := range map[string]struct {
		gainsAt            string
		staleTerm, spooled bool
		installed          string
	}{
		"the node lacks the entries":       {spooled: true, installed: content},
		"it has them already":              {gainsAt: "start"},
		"they arrive during the transfer":  {gainsAt: "transfer", spooled: true},
		"Raft is still storing them":       {gainsAt: "heartbeat", spooled: true},
		"the sender is deposed":            {staleTerm: true, spooled: true},
		"a deposed sender has nothing new": {gainsAt: "start", staleTerm: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				disk := &followerDisk{gainsAt: test.gainsAt}
				disk.reach("start")
				connection := strings.NewReader(content)
				args := &raft.InstallSnapshotRequest{Term: 3, LastLogIndex: 90, LastLogTerm: 2, Size: connection.Size()}
				var installed []byte
				calls := 0
				response := receive(Config{Snapshots: disk}, raft.RPC{Command: args, Reader: connection}, func(r raft.RPC) any {
					if r.Command != args {
						disk.reach("heartbeat")
						return &raft.AppendEntriesResponse{Success: !test.staleTerm}
					}
					calls++
					installed, _ = io.ReadAll(r.Reader)
					return &raft.InstallSnapshotResponse{Success: true}
				})

				if string(installed) != test.installed || (calls > 0) != (test.installed != "") {
					t.Errorf("Raft got %d snapshots, with %q; want %q", calls, installed, test.installed)
				}
				if got, ok := response.Response.(*raft.InstallSnapshotResponse); !ok || got.Success == test.staleTerm {
					t.Errorf("the sender got %+v, %v", response.Response, response.Error)
				}
				if disk.spooled != test.spooled || connection.Len() > 0 {
					t.Errorf("spooled: %t, want %t; %d bytes are left on the connection", disk.spooled, test.spooled, connection.Len())
				}
			})
		})
	}
}
