package installer

import (
	"crypto/x509"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
)

func TestHostMustLeadToThisMachine(t *testing.T) {
	node := nodearchive.Node{Name: "node1", Host: "gis.example"}
	interfaces := []net.Addr{&net.IPNet{IP: net.ParseIP("192.0.2.1")}}
	for resolved, want := range map[string]string{
		"192.0.2.1": "<nil>",
		"192.0.2.2": "for node1 at gis.example, but this machine has the IP addresses 192.0.2.1",
		"127.0.1.1": "/etc/hosts", // as Debian resolves a machine's own name
	} {
		if err := matchHost(node, []net.IP{net.ParseIP(resolved)}, interfaces); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", resolved, err, want)
		}
	}
}

func TestAdviceForAWrongHostKeepsPortAndRole(t *testing.T) {
	for want, node := range map[string]nodearchive.Node{
		"honua cluster add-node --dir DIR node1=HOST:7700\n":              {Name: "node1", Port: 7700},
		"honua cluster add-node --dir DIR replica1=HOST:8800 --replica\n": {Name: "replica1", Port: 8800, Replica: true},
	} {
		if err := matchHost(node, []net.IP{net.ParseIP("192.0.2.2")}, nil); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestCertificateMustBeValidNow(t *testing.T) {
	now := time.Now()
	for want, certificate := range map[string]*x509.Certificate{
		"honua tls renew":   {NotAfter: now.Add(-time.Hour)},
		"correct the clock": {NotBefore: now.Add(time.Hour), NotAfter: now.Add(2 * time.Hour)},
	} {
		if err := checkValidity(certificate); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestRenewalWithAShorterLifetimeIsNewer(t *testing.T) {
	now := time.Now()
	long := &x509.Certificate{NotBefore: now.Add(-time.Hour), NotAfter: now.AddDate(1, 0, 0)}
	short := &x509.Certificate{NotBefore: now, NotAfter: now.AddDate(0, 1, 0)}
	if !nodearchive.Newer(short, long) || nodearchive.Newer(long, short) {
		t.Error("the time of issue does not decide")
	}
}
