// Package testports reserves loopback ports for tests, across the processes of a machine.
//
// A test can find a free port by listening on port 0 and closing the listener. But any other listener or outgoing
// connection can then take the port before the test uses it. This package hands out ports in blocks below the ephemeral
// range, which the kernel never assigns automatically. A test locks a block against other tests by listening on one
// extra port at the end of the block.
//
// No reservation is needed for a server that is given an open listener and keeps it until the test ends. Such a test can
// simply listen on port 0.
package testports

import (
	"errors"
	"math/rand/v2"
	"net"
	"strconv"
	"testing"
)

// Size is the number of usable ports in a block.
const Size = stride - 1

const (
	firstPort = 10000
	blocks    = 200
	stride    = 100
)

// ErrExhausted means that every block is reserved, or has a port that another program uses.
var ErrExhausted = errors.New("no block of loopback ports is free")

// Block is a range of Size consecutive ports, for TCP and UDP.
type Block struct {
	first int
	lock  net.Listener
}

// Reserve finds an unused block. The caller must keep a reference to the block until it calls Release. Otherwise the garbage
// collector closes the listener that locks the block.
func Reserve() (*Block, error) {
	// Try the blocks in random order, so that a block is rarely reused right after its release. Clients from the previous
	// test may still be trying to reconnect to its ports.
	for _, i := range rand.Perm(blocks) {
		first := firstPort + i*stride
		lock, err := listen(loopback(first + Size))
		if err != nil {
			continue
		}
		block := &Block{first: first, lock: lock}
		if block.unused() {
			return block, nil
		}
		block.Release()
	}
	return nil, ErrExhausted
}

// ForTest reserves a block until the test ends.
func ForTest(t testing.TB) *Block {
	t.Helper()
	block, err := Reserve()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(block.Release)
	return block
}

// Address returns a host:port that is reserved until the test ends. Nothing listens there unless the test does.
func Address(t testing.TB) string {
	t.Helper()
	return ForTest(t).Address(0)
}

// Listen listens on a reserved port until the test ends. If the test closes the listener earlier, the port stays
// reserved and refuses connections.
func Listen(t testing.TB) net.Listener {
	t.Helper()
	listener, err := listen(Address(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	return listener
}

// Port returns the port at index i of the block. It panics unless 0 <= i < Size.
func (b *Block) Port(i int) int {
	if i < 0 || i >= Size {
		panic("testports: a block has no port " + strconv.Itoa(i))
	}
	return b.first + i
}

// Address returns Port(i) as a host:port on 127.0.0.1.
func (b *Block) Address(i int) string { return loopback(b.Port(i)) }

// Release lets others reserve the block.
func (b *Block) Release() { _ = b.lock.Close() }

// unused reports whether every port can be bound. Holding the lock is not enough, because unrelated programs, or processes left
// behind by a killed test, may use the ports.
func (b *Block) unused() bool {
	for i := range Size {
		tcp, err := listen(b.Address(i))
		if err != nil {
			return false
		}
		_ = tcp.Close()
		udp, err := net.ListenPacket("udp", b.Address(i))
		if err != nil {
			return false
		}
		_ = udp.Close()
	}
	return true
}

func listen(address string) (net.Listener, error) {
	return net.Listen("tcp", address)
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
