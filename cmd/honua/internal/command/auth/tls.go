package auth

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

const day = 24 * time.Hour

// tlsFlags are the flags of all commands that issue certificates.
type tlsFlags struct {
	dir, cluster string
	valid        time.Duration
}

func (f *tlsFlags) register(command *cobra.Command, valid time.Duration) {
	command.Flags().StringVar(&f.dir, "dir", ".", "folder of the CA and its certificates")
	command.Flags().StringVar(&f.cluster, "cluster", "honua", "the cluster's name, Cluster.Name")
	command.Flags().DurationVar(&f.valid, "valid", valid, "how long the certificate is valid")
}

func (f *tlsFlags) check(longest time.Duration) error {
	if !regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`).MatchString(f.cluster) {
		return fmt.Errorf("--cluster %q: lower-case letters, digits and -, at most 63", f.cluster)
	}
	return checkLifetime(f.valid, longest)
}

func checkLifetime(valid, longest time.Duration) error {
	if valid < time.Hour || valid > longest {
		return fmt.Errorf("--valid %s: from 1h to %dh", valid, int(longest.Hours()))
	}
	return nil
}

const (
	authorityCert = "ca.pem"
	authorityKey  = "ca.key"
)

// NewTLSCommand returns `honua tls`.
func NewTLSCommand(s *cli.Session) *cobra.Command {
	group := cli.NewGroup("tls", "Create and renew a cluster's certificates",
		newTLSAuthorityCommand(s), newTLSServerCommand(s), newTLSClientCommand(s), newTLSRenewCommand(s), newTLSRotateCACommand(s))
	group.Long = `Create a cluster's certificates for mTLS: a CA, a certificate for each node, and one for each user or API client. Keys
are ECDSA P-256, in files that only their owner can read. Existing keys are never overwritten. Do not copy ca.key to
a node: anyone who has it can impersonate any node.`
	group.Example = `  honua tls ca --cluster gis
  honua tls server --cluster gis --name node1 --dns node1.example.org --ip 10.0.0.1
  honua tls client --cluster gis --name alice --role admin`
	return group
}

// certificateView describes a certificate that was issued.
type certificateView struct {
	CertFile string    `json:"certFile"`
	KeyFile  string    `json:"keyFile"`
	CAFile   string    `json:"caFile"`
	Names    []string  `json:"names"`
	NotAfter time.Time `json:"notAfter"`
}

func newTLSAuthorityCommand(s *cli.Session) *cobra.Command {
	var f tlsFlags
	command := &cobra.Command{
		Use: "ca", Short: "Create a cluster's CA", Args: cobra.NoArgs,
		Example: "  honua tls ca --cluster gis --dir /root/gis-ca",
		RunE: func(*cobra.Command, []string) error {
			if err := f.check(30 * 365 * day); err != nil {
				return err
			}
			now := time.Now()
			pair, err := tlsfiles.NewAuthority(tlsfiles.AuthorityName(f.cluster), now, f.valid)
			if err != nil {
				return err
			}
			return saveCertificate(s, f, pair, "ca", now)
		},
	}
	f.register(command, 10*365*day)
	return command
}

func newTLSServerCommand(s *cli.Session) *cobra.Command {
	var f tlsFlags
	var name string
	var dns, ips []string
	command := &cobra.Command{
		Use: "server", Short: "Issue a node's certificate", Args: cobra.NoArgs,
		Long: `Issue a node's certificate. It is valid for server.<cluster>.honua, by which the cluster's nodes authenticate each
other (mTLS), for localhost, and for the DNS names and IP addresses that you pass.`,
		Example: "  honua tls server --cluster gis --name node1 --dns node1.example.org --ip 10.0.0.1",
		RunE: func(*cobra.Command, []string) error {
			if err := errors.Join(f.check(5*365*day), checkCertificateName(name)); err != nil {
				return err
			}
			now := time.Now()
			hosts, err := hostNames(dns, ips)
			if err != nil {
				return err
			}
			ca, err := openAuthority(f, now)
			if err != nil {
				return err
			}
			pair, err := ca.IssueServer(f.cluster, hosts, f.valid)
			if err != nil {
				return err
			}
			return saveCertificate(s, f, pair, name, now)
		},
	}
	f.register(command, 365*day)
	command.Flags().StringVar(&name, "name", "server", "name of the files")
	command.Flags().StringArrayVar(&dns, "dns", nil, "a DNS name by which clients reach the node; may be repeated")
	command.Flags().StringArrayVar(&ips, "ip", nil, "an IP address by which clients reach the node; may be repeated")
	return command
}

func newTLSClientCommand(s *cli.Session) *cobra.Command {
	var f tlsFlags
	var name string
	var roles, environments []string
	command := &cobra.Command{
		Use: "client", Short: "Issue a client certificate", Args: cobra.NoArgs,
		Long: `Issue a client certificate for a user or an API client. --name is the identity in approvals and audit records. The
roles are valid in this cluster until the certificate expires, unless Auth.Identities in the nodes' settings overrides
them.`,
		Example: "  honua tls client --cluster gis --name alice --role admin\n" +
			"  honua tls client --cluster gis --name ci --role deployer --environment staging --valid 720h",
		RunE: func(*cobra.Command, []string) error {
			if err := errors.Join(f.check(2*365*day), checkCertificateName(name)); err != nil {
				return err
			}
			grants, err := readGrants(roles, environments)
			if err != nil {
				return err
			}
			for key := range grants {
				if strings.HasPrefix(key, admin.ReaderPrefix) {
					return errors.New("--role reader: layers are read with a token, not with a certificate: honua token create --role reader")
				}
			}
			now := time.Now()
			ca, err := openAuthority(f, now)
			if err != nil {
				return err
			}
			pair, err := ca.IssueClient(name, f.valid, roleURIs(f.cluster, grants)...)
			if err != nil {
				return err
			}
			return saveCertificate(s, f, pair, name, now)
		},
	}
	f.register(command, 365*day)
	command.Flags().StringVar(&name, "name", "", "the identity (required)")
	roleFlags(command, &roles, &environments)
	return command
}

// roleFlags adds the flags for roles.
func roleFlags(command *cobra.Command, roles, environments *[]string) {
	command.Flags().StringArrayVar(roles, "role", nil, "viewer, deployer, approver or admin, optionally for one environment, as in approver@production; or backup; may be repeated")
	command.Flags().StringArrayVarP(environments, "environment", "e", nil, "environment for the roles that name none (default: all environments); may be repeated")
}

// readGrants reads the roles. A role without an environment applies to all environments that the command line names, or
// else everywhere.
func readGrants(roles, environments []string) (auth.Grants, error) {
	var texts []string
	for _, role := range roles {
		if strings.Contains(role, "@") || len(environments) == 0 {
			texts = append(texts, role)
			continue
		}
		for _, environment := range environments {
			texts = append(texts, role+"@"+environment)
		}
	}
	if len(roles) == 0 && len(environments) > 0 {
		return nil, errors.New("--environment needs a --role")
	}
	return auth.ParseGrants(texts...)
}

func roleURIs(cluster string, grants auth.Grants) []*url.URL {
	var uris []*url.URL
	for _, environment := range slices.Sorted(maps.Keys(grants)) {
		if environment == admin.BackupKey {
			uris = append(uris, tlsfiles.RoleURI(cluster, "backup", admin.AllEnvironments))
			continue
		}
		uris = append(uris, tlsfiles.RoleURI(cluster, grants[environment].String(), environment))
	}
	return uris
}

// checkCertificateName refuses names that cannot be file names, or that could be confused with others.
func checkCertificateName(name string) error {
	if !regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._@+-]{0,63}$`).MatchString(name) {
		return fmt.Errorf("--name %q: letters, digits and . _ @ + -, from 1 to 64", name)
	}
	if name+".key" == authorityKey {
		return errors.New("--name ca is reserved for the CA")
	}
	return nil
}

func openAuthority(f tlsFlags, now time.Time) (*tlsfiles.Authority, error) {
	cert, certErr := os.ReadFile(filepath.Join(f.dir, authorityCert))
	key, keyErr := os.ReadFile(filepath.Join(f.dir, authorityKey))
	if err := errors.Join(certErr, keyErr); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%w\nCreate the CA first: honua tls ca --dir %s", err, f.dir)
		}
		return nil, err
	}
	return tlsfiles.OpenAuthority(tlsfiles.Pair{Cert: cert, Key: key}, now)
}

// saveCertificate writes a new certificate and its key to files, and prints their names.
func saveCertificate(s *cli.Session, f tlsFlags, pair tlsfiles.Pair, name string, now time.Time) error {
	if err := os.MkdirAll(f.dir, 0o700); err != nil {
		return err
	}
	shown := certificateView{
		CertFile: filepath.Join(f.dir, name+".pem"), KeyFile: filepath.Join(f.dir, name+".key"),
		CAFile: filepath.Join(f.dir, authorityCert),
	}
	if err := pair.Write(shown.CertFile, shown.KeyFile); err != nil {
		if errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("%w\nNothing is overwritten. To renew the certificates of nodes and admins, run: honua tls renew --dir %s\n"+
				"For a new key, move both files away first", err, f.dir)
		}
		return err
	}
	leaf, err := pair.Leaf()
	if err != nil {
		return err
	}
	shown.NotAfter = leaf.NotAfter.UTC()
	shown.Names = certificateNames(leaf)
	return s.Print(shown, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "%s and %s\n  for %s\n  valid until %s (%d days)\n", shown.CertFile, shown.KeyFile,
			strings.Join(shown.Names, ", "), shown.NotAfter.Format(time.RFC3339), int(shown.NotAfter.Sub(now).Round(day)/day))
		return err
	})
}

// certificateNames returns the names for which a certificate is valid, each once.
func certificateNames(leaf *x509.Certificate) (names []string) {
	all := append([]string{leaf.Subject.CommonName}, leaf.DNSNames...)
	for _, ip := range leaf.IPAddresses {
		all = append(all, ip.String())
	}
	for _, uri := range leaf.URIs {
		all = append(all, uri.String())
	}
	for _, name := range all {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
