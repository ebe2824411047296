package cli

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/http/httpproxy"

	"github.com/honua-io/honua-gitops/api/client"
)

// ProxyHint names the web proxy through which gRPC tried to reach the nodes, if an error says that none responded.
// Otherwise it returns "".
func (s *Session) ProxyHint(err error) string {
	if !errors.Is(err, client.ErrUnreachable) && !errors.Is(err, client.ErrTimeout) {
		return ""
	}
	proxyFor := (&httpproxy.Config{
		HTTPSProxy: cmp.Or(s.Env("HTTPS_PROXY"), s.Env("https_proxy")),
		NoProxy:    cmp.Or(s.Env("NO_PROXY"), s.Env("no_proxy")),
	}).ProxyFunc()
	var proxy string
	var hosts []string
	for _, address := range s.resolved.Addresses {
		node := &url.URL{Scheme: "https", Host: address} // gRPC uses this scheme with and without TLS
		if through, err := proxyFor(node); err == nil && through != nil {
			proxy = through.Host // without its password
			hosts = append(hosts, node.Hostname())
		}
	}
	if proxy == "" {
		return ""
	}
	slices.Sort(hosts)
	return fmt.Sprintf("The connection went through the web proxy %s, which HTTPS_PROXY names. To connect directly, add %s to NO_PROXY.",
		proxy, strings.Join(slices.Compact(hosts), ","))
}
