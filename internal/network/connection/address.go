// Package connection resolves the node addresses and credentials of a client from flags, environment variables and
// contexts. It also explains why a connection fails. Package api/client and the command line share it.
package connection

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
)

// DefaultAddress is the default address of a node's API.
const DefaultAddress = "127.0.0.1:7700"

// ErrConfig says that addresses or credentials cannot be used.
var ErrConfig = errors.New("invalid client configuration")

// ParseAddresses splits a comma-separated list of host:port. A host without a port gets the default one.
func ParseAddresses(list string) ([]string, error) {
	_, defaultPort, _ := net.SplitHostPort(DefaultAddress)
	var addresses []string
	for part := range strings.SplitSeq(list, ",") {
		address := strings.TrimSpace(part)
		if address == "" {
			continue
		}
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			host = strings.Trim(address, "[]")
			port = defaultPort
			if strings.Contains(host, ":") && net.ParseIP(host) == nil {
				return nil, fmt.Errorf("%w: %q is not host:port", ErrConfig, address)
			}
		}
		if host == "" {
			host = "127.0.0.1"
		}
		if joined := net.JoinHostPort(host, port); !slices.Contains(addresses, joined) {
			addresses = append(addresses, joined)
		}
	}
	if len(addresses) == 0 {
		return nil, fmt.Errorf("%w: no address was given", ErrConfig)
	}
	return addresses, nil
}

// Loopback reports whether host:port is on this machine.
func Loopback(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}
