package installer

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
)

// preflight makes the checks of a first installation that need no installed files.
func (in *installer) preflight(ctx context.Context, parsed *config.Config) error {
	certificate, err := in.certificate()
	if err != nil {
		return err
	}
	if err := checkValidity(certificate); err != nil {
		return err
	}
	// A node may have run here with a settings file of another name.
	if exists(in.layout.Var("cluster/raft.db")) && exists(parsed.Cluster.TLS.KeyFile) {
		if err := in.checkSameNode(certificate, parsed.Cluster.TLS, false); err != nil {
			return err
		}
	}
	if in.SkipHostCheck {
		return nil
	}
	return checkHost(ctx, in.archive.Node)
}

func checkHost(ctx context.Context, node nodearchive.Node) error {
	if node.Loopback() {
		return nil
	}
	resolved, err := net.DefaultResolver.LookupIP(ctx, "ip", node.Host)
	if err != nil {
		return fmt.Errorf("the host of %s cannot be resolved: %w\n"+
			"Add it to the DNS, or correct it with: %s", node.Name, err, correctHostCommand(node))
	}
	interfaces, err := net.InterfaceAddrs()
	if err != nil {
		return err
	}
	return matchHost(node, resolved, interfaces)
}

// matchHost checks that other nodes reach this machine at one of the IP addresses of a node's host.
func matchHost(node nodearchive.Node, resolved []net.IP, interfaces []net.Addr) error {
	if slices.ContainsFunc(resolved, net.IP.IsLoopback) {
		return fmt.Errorf("%s resolves to a loopback address here, which the node would advertise to the others\n"+
			"Give it this machine's own IP address in /etc/hosts", node.Host)
	}
	var own []string
	for _, address := range interfaces {
		network, ok := address.(*net.IPNet)
		if !ok {
			continue
		}
		if slices.ContainsFunc(resolved, network.IP.Equal) {
			return nil
		}
		own = append(own, network.IP.String())
	}
	return fmt.Errorf("this archive is for %s at %s, but this machine has the IP addresses %s\n"+
		"Use this machine's archive, or correct the host with: %s\n"+
		"Behind NAT, pass --skip-host-check", node.Name, node.Host, strings.Join(own, ", "), correctHostCommand(node))
}

// correctHostCommand returns the command that changes a node's host, and keeps its ports and its role.
func correctHostCommand(node nodearchive.Node) string {
	return node.AddCommand(fmt.Sprintf("HOST:%d", node.Port))
}
