package gitsync

import "github.com/honua-io/honua-gitops/gitsync/internal/protocol"

// SSHEndpoint returns the host:port of a repository's SSH server, or "" if the URL has another scheme. It fails with
// ErrConfig for a URL that nodes cannot use.
func SSHEndpoint(url string) (string, error) {
	remote, err := protocol.Parse(url)
	return remote.SSHEndpoint(), err
}
