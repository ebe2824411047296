//go:build linux

package cell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/honua-io/honua-gitops/test/lib/relay"
)

// Hub is the index of the host on which this program runs; nodes begin at 0.
const Hub = -1

// device is the name of the one network device that each host has.
const device = "eth0"

// Network is one host for each node and one for the program, each in a network namespace of its own, with a relay
// between them. Packets are dropped by nft where they arrive, and held back by the relay.
type Network struct {
	nodes int
	mtu   int
	relay *relay.Relay
	done  chan struct{}
	stop  context.CancelFunc

	mu sync.Mutex
	// filters has the nft rules that are in effect on each host.
	filters map[int]string
}

// NewNetwork makes the hosts. It may be called once in a cell.
func NewNetwork(ctx context.Context, nodes, mtu int, seed uint64) (*Network, error) {
	n := &Network{nodes: nodes, mtu: mtu, done: make(chan struct{}), filters: map[int]string{}}
	devices := map[[4]byte]io.ReadWriteCloser{}
	for _, i := range n.hosts() {
		file, err := n.host(ctx, i)
		if err != nil {
			for _, opened := range devices {
				_ = opened.Close()
			}
			return nil, fmt.Errorf("the network of %s: %w", name(i), err)
		}
		devices[address(i)] = file
	}
	n.relay = relay.New(devices, seed)
	ctx, n.stop = context.WithCancel(ctx)
	go func() {
		defer close(n.done)
		n.relay.Run(ctx)
	}()
	return n, nil
}

// Close ends the relay; everything else ends with the cell.
func (n *Network) Close() {
	n.stop()
	<-n.done
}

func (n *Network) hosts() []int {
	all := []int{Hub}
	for i := range n.nodes {
		all = append(all, i)
	}
	return all
}

func name(i int) string {
	if i == Hub {
		return "hub"
	}
	return fmt.Sprintf("node%d", i+1)
}

func address(i int) [4]byte {
	if i == Hub {
		return [4]byte{10, 77, 0, 1}
	}
	return [4]byte{10, 77, 0, byte(11 + i)}
}

// Host is the address of a host.
func Host(i int) string {
	a := address(i)
	return fmt.Sprintf("%d.%d.%d.%d", a[0], a[1], a[2], a[3])
}

// host makes a host and returns the relay's end of its device.
func (n *Network) host(ctx context.Context, i int) (*os.File, error) {
	if i != Hub {
		if err := run(ctx, "", "ip", "netns", "add", name(i)); err != nil {
			return nil, err
		}
	}
	file, err := openOn(i, openDevice)
	if err != nil {
		return nil, err
	}
	for _, args := range [][]string{
		{"addr", "add", Host(i) + "/24", "dev", device},
		{"link", "set", device, "mtu", strconv.Itoa(n.mtu), "up"},
		{"link", "set", "lo", "up"},
	} {
		if i != Hub {
			args = append([]string{"-n", name(i)}, args...)
		}
		if err := run(ctx, "", "ip", args...); err != nil {
			return nil, errors.Join(err, file.Close())
		}
	}
	return file, nil
}

// openOn opens a device or a socket in a host's namespace.
func openOn[T any](i int, open func() (T, error)) (T, error) {
	var opened T
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // never unlocked: the thread entered the host's namespace, so it has to end with the goroutine
		if err = enterHost(i); err == nil {
			opened, err = open()
		}
	}()
	<-done
	return opened, err
}

func enterHost(i int) error {
	if i == Hub {
		return nil
	}
	namespace, err := os.Open("/run/netns/" + name(i))
	if err != nil {
		return err
	}
	defer namespace.Close()
	return os.NewSyscallError("setns", unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET))
}

// openDevice makes a host's device. The file returns the packets that the host sends, and takes those that it is to
// receive.
func openDevice() (*os.File, error) {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("/dev/net/tun: %w", err)
	}
	request, err := unix.NewIfreq(device)
	if err == nil {
		request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
		err = unix.IoctlIfreq(fd, unix.TUNSETIFF, request)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("making %s: %w", device, err), unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), device), nil
}

// Command returns a command that runs the given one on a node's host.
func (n *Network) Command(i int, command *exec.Cmd) *exec.Cmd {
	inside := exec.Command("ip", append([]string{"netns", "exec", name(i)}, command.Args...)...)
	inside.Env = command.Env
	inside.Dir = command.Dir
	return inside
}

// Hold sets the latency of a host.
func (n *Network) Hold(i int, latency relay.Latency) { n.relay.Hold(address(i), latency) }

// ExemptHub keeps the latencies of the hosts from delaying their packets to and from the hub.
func (n *Network) ExemptHub() { n.relay.Exempt(address(Hub)) }

// ListenUDP opens a UDP port on a host.
func (n *Network) ListenUDP(i, port int) (*net.UDPConn, error) {
	return openOn(i, func() (*net.UDPConn, error) {
		return net.ListenUDP("udp4", &net.UDPAddr{IP: net.ParseIP(Host(i)), Port: port})
	})
}

func run(ctx context.Context, input, program string, args ...string) error {
	command := exec.CommandContext(ctx, program, args...)
	command.Stdin = strings.NewReader(input)
	if out, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", program, strings.Join(args, " "), err, out)
	}
	return nil
}
