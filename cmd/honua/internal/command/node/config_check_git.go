package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/sshkeys"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/syntax/tagrange"
)

// checkGit asks for the head of each watched branch with the node's own
// credentials, and describes what it found. If the node already has a state, it
// is no error that the repository does not answer: the node can serve and vote
// without it, and a restart must not depend on Git.
func checkGit(ctx context.Context, c *config.Config) (findings []string, err error) {
	_, statErr := os.Stat(filepath.Join(c.Cluster.DataDirectory, "raft.db"))
	known := !errors.Is(statErr, fs.ErrNotExist)
	_, origin, err := gitsync.Place(c.GitOps.RepositoryPath, filepath.Join(c.Cluster.DataDirectory, "mirror"))
	if err != nil {
		return nil, err
	}
	url := c.GitOps.RepositoryURL
	if url == "" {
		url = origin
	}
	asked := map[string]bool{}
	for _, e := range c.GitOps.EnvironmentList() {
		if asked[e.Branch] {
			continue
		}
		asked[e.Branch] = true
		followed := "branch " + e.Branch
		if _, tag := tagrange.Split(e.Branch); tag != "" {
			followed = "tag " + tag
		}
		head, err := headOf(ctx, c, url, e.Branch)
		switch {
		case err == nil:
			findings = append(findings, fmt.Sprintf("%s is at %s", followed, head))
		case known:
			findings = append(findings, fmt.Sprintf("%s cannot be read; this node has state and serves without it: %v", followed, err))
		case errors.Is(err, gitsync.ErrAuth):
			return findings, fmt.Errorf("%s cannot be read: %w\n%s", followed, err, accessRemedy(c))
		default:
			return findings, fmt.Errorf("%s cannot be read: %w", followed, err)
		}
	}
	return findings, nil
}

// accessRemedy says what to do when the Git host refuses the node.
func accessRemedy(c *config.Config) string {
	private, _ := os.ReadFile(c.GitOps.Credentials.SSHKeyFile) // without a readable key, the general remedy applies
	public, err := sshkeys.PublicKey(private)
	if err != nil {
		return "Give the credentials in GitOps.Credentials read access to the repository"
	}
	const rotated = "If this deploy key was revoked, put the current one into the cluster directory as deploy.key, " +
		"run honua tls renew, and install the new archive"
	joinsOnly := c.Cluster.BootstrapExpect <= 1 && len(c.Cluster.Join) > 1
	if joinsOnly || c.GitOps.StartPaused { // the key is from an earlier installation, and may have leaked
		return rotated
	}
	return rotated + "\nIs it new? Add this key to the repository as a read-only deploy key:\n" + public
}

func headOf(ctx context.Context, c *config.Config, url, branch string) (string, error) {
	credentials := c.GitOps.Credentials
	branch, tag := tagrange.Split(branch)
	mirror, err := gitsync.Open(gitsync.Config{
		URL: url, Branch: branch, Tag: tag, MirrorDir: filepath.Join(c.Cluster.DataDirectory, "mirror"),
		Credentials: gitsync.Credentials{
			Username: credentials.Username.Reveal(), Password: credentials.Password.Reveal(),
			SSHKeyFile: credentials.SSHKeyFile, SSHKnownHostsFile: credentials.SSHKnownHostsFile, CAFile: credentials.CAFile,
		},
		Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return "", err
	}
	defer mirror.Close()
	return mirror.Head(ctx)
}
