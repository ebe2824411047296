package tlsfiles

import (
	"os"
	"testing"
	"time"
)

// Each client trusts one CA only, so a handshake succeeds only if it gets the certificate that it expects.
func TestClientsGetTheCertificateTheyExpect(t *testing.T) {
	cluster := newAuthority(t)
	public := newAuthority(t)
	pair, err := cluster.ca.IssueServer("gis", []string{"node1", "node1.example.org"}, time.Hour)
	node := open(t, cluster.files("node", pair, err))
	pair, err = public.ca.IssueServer("web", []string{"maps.example.org", "node1.example.org"}, time.Hour)
	web := open(t, public.files("web", pair, err))
	server := node.WithAlternative(must(t)(web.ServerConfig(NoClientCerts, "", "h2")))
	for _, test := range []struct {
		host   string
		trusts *Source
		hints  bool
	}{
		{"node1", node, false}, {"maps.example.org", web, false}, {"maps.example.org", web, true},
		{"node1.example.org", node, true}, {"node1.example.org", web, true}, {"node1.example.org", web, false},
		{"127.0.0.1", node, true}, {"127.0.0.1", web, false},
	} {
		client := test.trusts.ClientConfig("h2")
		client.ServerName = test.host
		if test.hints {
			ca, err := os.ReadFile(test.trusts.config.Files.CAFile)
			if err != nil {
				t.Fatal(err)
			}
			client.NextProtos = append(client.NextProtos, TrustHints(ca)...)
		}
		if _, serverErr, clientErr := handshake(t, server, client); serverErr != nil || clientErr != nil {
			t.Errorf("%s, trusting the cluster: %t, hints: %t: %v, %v", test.host, test.trusts == node, test.hints, serverErr, clientErr)
		}
	}
}
