package cli

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/network/connection"
)

func TestUnreachableNodeNamesTheWebProxy(t *testing.T) {
	const proxy = "http://user:password@proxy.example:3128"
	for name, test := range map[string]struct {
		address string
		env     map[string]string
		named   bool
	}{
		"a proxy":       {"node.example:7700", map[string]string{"HTTPS_PROXY": proxy}, true},
		"in lower case": {"node.example:7700", map[string]string{"https_proxy": proxy}, true},
		"an exception":  {"node.example:7700", map[string]string{"HTTPS_PROXY": proxy, "NO_PROXY": ".example"}, false},
		"loopback":      {"127.0.0.1:7700", map[string]string{"HTTPS_PROXY": proxy}, false},
		"only for HTTP": {"node.example:7700", map[string]string{"HTTP_PROXY": proxy}, false},
	} {
		var out strings.Builder
		s := NewSession(nil, &out, &out, func(name string) string { return test.env[name] })
		s.UseTarget(connection.Target{Addresses: []string{test.address}})
		s.Report(&client.Error{Reason: client.ErrUnreachable})
		named := strings.Contains(out.String(), "proxy.example:3128") && strings.Contains(out.String(), "node.example to NO_PROXY")
		if named != test.named || strings.Contains(out.String(), "password") {
			t.Errorf("%s:\n%s", name, &out)
		}
	}
}
