package gitsync

import "github.com/honua-io/honua-gitops/gitsync/internal/protocol"

// SplitLogin removes the user and the password from an http or https address,
// so that other nodes can see it. The user of an SSH address is no secret, and
// stays. An address that cannot be parsed is returned as it is. If it may
// contain a secret, SplitLogin fails with ErrConfig instead, and the error does
// not quote the address.
func SplitLogin(address string) (clean, username, password string, err error) {
	return protocol.SplitLogin(address)
}

// SSHEndpoint returns the host:port of a repository's SSH server, or "" if the URL has another scheme. It fails with
// ErrConfig for a URL that nodes cannot use.
func SSHEndpoint(url string) (string, error) {
	remote, err := protocol.Parse(url)
	return remote.SSHEndpoint(), err
}
