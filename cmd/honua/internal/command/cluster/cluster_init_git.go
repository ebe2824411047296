package cluster

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/sshkeys"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

const publicDeployKey = nodearchive.DeployKey + ".pub"

// gitFlags say how the nodes of a new cluster read the repository.
type gitFlags struct {
	repository, username, passwordFile, caFile string
	yes                                        bool
}

func (f *gitFlags) register(flags *pflag.FlagSet) {
	flags.StringVar(&f.repository, "repository", "", "the URL of the Git repository")
	flags.StringVar(&f.username, "git-username", "", "the user name for an HTTPS repository")
	flags.StringVar(&f.passwordFile, "git-password-file", "", "a file with the access token or password for an HTTPS repository")
	flags.StringVar(&f.caFile, "git-ca-file", "", "CA certificates to trust for an HTTPS repository, PEM")
	flags.BoolVar(&f.yes, "yes", false, "trust an SSH host that is not in your known_hosts without asking")
}

// files returns the credentials for the cluster directory, by file name.
func (f *gitFlags) files(ctx context.Context, s *cli.Session) (map[string][]byte, error) {
	endpoint, err := gitsync.SSHEndpoint(f.repository)
	if err != nil {
		return nil, err
	}
	isHTTP := endpoint == "" && strings.HasPrefix(strings.ToLower(f.repository), "http")
	if !isHTTP && cmp.Or(f.username, f.passwordFile, f.caFile) != "" {
		return nil, errors.New("--git-username, --git-password-file and --git-ca-file need an https:// repository")
	}
	if endpoint == "" {
		return f.httpsFiles()
	}
	hostKeys, err := f.hostKeys(ctx, s, endpoint)
	if err != nil {
		return nil, err
	}
	private, err := sshkeys.NewDeployKey(f.repository)
	if err != nil {
		return nil, err
	}
	public, err := sshkeys.PublicKey(private)
	if err != nil {
		return nil, err
	}
	return map[string][]byte{
		nodearchive.KnownHosts: []byte(hostKeys),
		nodearchive.DeployKey:  private,
		publicDeployKey:        []byte(public + "\n"),
	}, nil
}

func (f *gitFlags) httpsFiles() (map[string][]byte, error) {
	files := map[string][]byte{}
	for name, path := range map[string]string{nodearchive.GitPassword: f.passwordFile, nodearchive.GitCA: f.caFile} {
		if path == "" {
			continue
		}
		content, err := cli.ReadInput(path)
		if err != nil {
			return nil, err
		}
		content = charset.DecodeUnchecked(content) // PowerShell writes files with a BOM, or as UTF-16
		if len(bytes.TrimSpace(content)) == 0 {
			return nil, fmt.Errorf("%s is empty", path)
		}
		files[name] = content
	}
	return files, nil
}

// hostKeys returns the nodes' known_hosts: the keys that the user already trusts, or else one that the user confirms.
func (f *gitFlags) hostKeys(ctx context.Context, s *cli.Session, endpoint string) (string, error) {
	if home := cmp.Or(s.Env("HOME"), s.Env("USERPROFILE")); home != "" {
		known, err := sshkeys.Known(filepath.Join(home, ".ssh", "known_hosts"), endpoint)
		if err != nil {
			return "", fmt.Errorf("%w\nCorrect or remove that line of your known_hosts", err)
		}
		if known != "" {
			return known, nil
		}
	}
	ctx, cancel := context.WithTimeout(ctx, s.Flags.ForCall())
	defer cancel()
	line, fingerprint, err := sshkeys.Scan(ctx, endpoint)
	if err != nil {
		return "", fmt.Errorf("cannot get the SSH host key of %s: %w\nCheck --repository, or add the key to your known_hosts", endpoint, err)
	}
	fmt.Fprintf(s.Err, "%s is not in your known_hosts. Its key is %s.\n", endpoint, fingerprint)
	if f.yes {
		return line, nil
	}
	return line, s.Confirm("Is this the fingerprint that your Git host publishes?")
}
