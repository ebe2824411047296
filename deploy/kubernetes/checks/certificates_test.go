package checks

import (
	"crypto/x509"
	"net"
	"net/url"
	"slices"
	"testing"

	certmanager "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"

	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

// checkNodeNames checks that a certificate is a node's, and has all names by which nodes and operators call the pods.
func checkNodeNames(t *testing.T, certificate *x509.Certificate, cluster, namespace string) {
	t.Helper()
	if err := tlsfiles.CheckRole(certificate, tlsfiles.ServerRole(cluster)); err != nil {
		t.Error(err)
	}
	for _, host := range []string{"honua-0.honua-peers", "honua-admin", "honua-admin." + namespace + ".svc", "localhost", "127.0.0.1"} {
		if err := certificate.VerifyHostname(host); err != nil {
			t.Error(err)
		}
	}
}

func TestCertManagerIssuesANodeCertificate(t *testing.T) {
	o := renderChart(t, "gis", fullest)
	spec := o.certificates["honua"].Spec
	issued := &x509.Certificate{DNSNames: spec.DNSNames}
	for _, address := range spec.IPAddresses {
		issued.IPAddresses = append(issued.IPAddresses, net.ParseIP(address))
	}
	checkNodeNames(t, issued, "gis", "gis")
	must(t, issued.VerifyHostname("admin.gis.example.com"))
	if !slices.Contains(spec.Usages, certmanager.UsageServerAuth) || !slices.Contains(spec.Usages, certmanager.UsageClientAuth) {
		t.Errorf("nodes cannot call each other with the usages %v", spec.Usages)
	}
}

func TestCertManagerIssuesAdminCertificates(t *testing.T) {
	spec := renderChart(t, "gis", fullest).certificates["honua-admin-bob"].Spec
	role, err := url.Parse(spec.URIs[0])
	must(t, err)
	want := tlsfiles.RoleURI("gis", "admin", "*")
	if role.Scheme != want.Scheme || role.Host != want.Host || role.Path != want.Path {
		t.Errorf("the role is %s, want %s", role, want)
	}
	if spec.CommonName != "bob" || len(spec.DNSNames) > 0 || !slices.Contains(spec.Usages, certmanager.UsageClientAuth) {
		t.Errorf("this is not bob's client certificate: %+v", spec)
	}
}

func TestOwnCAKeepsItsKeyAndIssuesAllCertificates(t *testing.T) {
	o := renderChart(t, "gis", fullest)
	ca := o.certificates["honua-ca"].Spec
	if !ca.IsCA || ca.PrivateKey.RotationPolicy != certmanager.RotationPolicyNever || o.issuers[ca.IssuerRef.Name].Spec.SelfSigned == nil {
		t.Errorf("the CA is %+v", ca)
	}
	for name, certificate := range o.certificates {
		if !certificate.Spec.IsCA && o.issuers[certificate.Spec.IssuerRef.Name].Spec.CA.SecretName != ca.SecretName {
			t.Errorf("%s is from another CA", name)
		}
	}
}

func TestExistingIssuerReplacesTheOwnCA(t *testing.T) {
	o := renderChart(t, "gis", fullest, valuesOf(t, "tls: { certManager: { issuerRef: { kind: ClusterIssuer, name: vault } } }"))
	if len(o.issuers) > 0 || len(o.certificates) != 3 {
		t.Errorf("%d issuers and %d certificates, want those of the nodes and two admins", len(o.issuers), len(o.certificates))
	}
	for name, certificate := range o.certificates {
		if issuer := certificate.Spec.IssuerRef; issuer.Kind != "ClusterIssuer" || issuer.Name != "vault" {
			t.Errorf("%s is from %+v", name, issuer)
		}
	}
}
