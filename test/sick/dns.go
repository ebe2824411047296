//go:build linux

package sick

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
	"golang.org/x/sys/unix"

	"github.com/honua-io/honua-gitops/test/lib/cell"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	nameServerCount = 2
	dnsPort         = 53
	domain          = ".example.test"
	resolverFile    = "/etc/resolv.conf"
)

// advertiseName replaces the IP addresses in a node's settings with DNS names.
func advertiseName(n *harness.Node, settings harness.Section) {
	cluster := settings["Cluster"].(harness.Section)
	cluster["AdvertiseHost"] = n.ID + domain
	var join []string
	for i := range cluster["BootstrapExpect"].(int) {
		join = append(join, fmt.Sprintf("node%d%s:%d", i+1, domain, harness.GossipPort))
	}
	cluster["Join"] = join
}

// startNameServers serves the nodes' names, and configures the cell's resolver with its default timeouts.
func (s *Site) startNameServers() {
	var config []byte
	for _, host := range s.nameServers {
		conn, err := s.network.ListenUDP(host, dnsPort)
		s.must(err)
		s.background(func(ctx context.Context) error {
			context.AfterFunc(ctx, func() { _ = conn.Close() })
			s.serveDNS(conn)
			return nil
		})
		config = fmt.Appendf(config, "nameserver %s\n", cell.Host(host))
	}
	// With systemd-resolved, the file is a link into /run, which is empty in a cell. A mount needs a target.
	link, _ := os.Readlink(resolverFile)
	if target := filepath.Join("/", link); strings.HasPrefix(target, "/run/") {
		s.must(os.MkdirAll(filepath.Dir(target), 0o755))
		s.must(os.WriteFile(target, nil, 0o644))
	}
	file := filepath.Join(s.Dir, "resolv.conf")
	s.must(os.WriteFile(file, config, 0o644))
	s.must(unix.Mount(file, resolverFile, "", unix.MS_BIND, ""))
}

// serveDNS responds to queries until the socket is closed.
func (s *Site) serveDNS(conn net.PacketConn) {
	buffer := make([]byte, ethernetMTU)
	for {
		size, client, err := conn.ReadFrom(buffer)
		if err != nil {
			return
		}
		var query dnsmessage.Message
		if query.Unpack(buffer[:size]) != nil || len(query.Questions) != 1 {
			continue
		}
		if response, err := s.resolve(query).Pack(); err == nil {
			_, _ = conn.WriteTo(response, client) // the resolver retries
		}
	}
}

func (s *Site) resolve(query dnsmessage.Message) *dnsmessage.Message {
	response := &dnsmessage.Message{
		ID: query.ID, Response: true, Authoritative: true, RCode: dnsmessage.RCodeNameError,
		Questions: query.Questions,
	}
	question := query.Questions[0]
	for host, n := range s.Nodes {
		if question.Name.String() != n.ID+domain+"." {
			continue
		}
		response.RCode = dnsmessage.RCodeSuccess
		if question.Type == dnsmessage.TypeA {
			response.Answers = []dnsmessage.Resource{{
				Header: dnsmessage.ResourceHeader{Name: question.Name, Class: dnsmessage.ClassINET},
				Body:   &dnsmessage.AResource{A: netip.MustParseAddr(cell.Host(host)).As4()},
			}}
		}
	}
	return response
}
