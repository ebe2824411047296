package transport

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// moveWait bounds how long a change of an address waits for the replication to the server.
const moveWait = time.Second

var errMoving = errors.New("the server's address is being changed")

// move stops the replication to a server while its address changes in raft's configuration. After each response, raft
// 1.8.0 reads the address without the lock under which it changes it (https://github.com/hashicorp/raft/issues/681). When
// the replication tries to send again, it has finished reading. It is then refused until raft has the new address.
type move struct {
	id raft.ServerID
	to raft.ServerAddress
	// refused gets a value when the replication is refused.
	refused chan struct{}
}

// defersReplication reports whether the replication to an address has to wait.
func (t *Transport) defersReplication(id raft.ServerID, address raft.ServerAddress) bool {
	m := t.moving.Load()
	if m == nil || m.id != id || m.to == address {
		return false
	}
	select {
	case m.refused <- struct{}{}:
	default:
	}
	return true
}

// Readdress changes the address of a server while the replication to it is stopped. The caller holds the membership lock,
// so that one server moves at a time.
func (t *Transport) Readdress(ctx context.Context, s raft.Server, change func() error) error {
	m := &move{id: s.ID, to: s.Address, refused: make(chan struct{}, 1)}
	t.moving.Store(m)
	defer t.moving.Store(nil)
	timer := time.NewTimer(moveWait)
	defer timer.Stop()
	select {
	case <-m.refused:
	case <-timer.C: // the server does not respond, so Raft is not reading its address
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return change()
}
