package testports

import (
	"net"
	"testing"
)

// The test reserves 60 of the 200 blocks, which Reserve picks at random. If a reservation did not lock its block, some
// block would almost certainly be picked twice.
func TestBlocksDoNotOverlap(t *testing.T) {
	reserved := map[int]bool{}
	for range 60 {
		block := ForTest(t)
		for i := range Size {
			if reserved[block.Port(i)] {
				t.Fatalf("port %d was reserved twice", block.Port(i))
			}
			reserved[block.Port(i)] = true
		}
	}
}

func TestBlockWithABoundPortIsInUse(t *testing.T) {
	tcpBlock := ForTest(t)
	tcp, err := net.Listen("tcp", tcpBlock.Address(Size-1))
	if err != nil {
		t.Fatal(err)
	}
	defer tcp.Close()
	if tcpBlock.unused() {
		t.Error("a block with a TCP listener counts as unused")
	}

	udpBlock := ForTest(t)
	udp, err := net.ListenPacket("udp", udpBlock.Address(0))
	if err != nil {
		t.Fatal(err)
	}
	defer udp.Close()
	if udpBlock.unused() {
		t.Error("a block with a UDP socket counts as unused")
	}
}

func TestClosedListenerRefusesConnections(t *testing.T) {
	listener := Listen(t)
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}
	if conn, err := net.Dial("tcp", listener.Addr().String()); err == nil {
		conn.Close()
		t.Errorf("%s accepts connections", listener.Addr())
	}
}
