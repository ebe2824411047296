package protocol

import (
	"fmt"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
)

// Redacted takes the place of a secret.
const Redacted = "[redacted]"

// Login has the credentials for a server, with all placeholders expanded. It exists only in memory and on the pipe to
// the child process.
type Login struct {
	// Username and Password are for HTTP; over SSH Password opens an encrypted key file.
	Username, Password string
	// KeyFile is a private SSH key, KnownHostsFile lists trusted host keys; both may be "".
	KeyFile, KnownHostsFile string
	// CAFile is a PEM file with the CAs to trust for HTTPS. "" selects the system's.
	CAFile string
	// guessed means that nobody configured a user, and Username was chosen for the host.
	guessed bool
}

// SplitLogin removes the user and the password from an http or https address,
// so that other nodes can see it. The user of an SSH address is no secret, and
// stays. An address that cannot be parsed is returned as it is. If it may
// contain a secret, SplitLogin fails with ErrConfig instead, and the error does
// not quote the address.
func SplitLogin(address string) (clean, username, password string, err error) {
	r, err := Parse(address)
	shown := Redact(address)
	switch {
	case err != nil && shown != address:
		return "", "", "", err
	case shown == Redacted:
		return "", "", "", fmt.Errorf("%w: the repository URL seems to hold a password; %s", failure.ErrConfig, urlForms)
	case err != nil || r.login == nil:
		return address, "", "", nil //nolint:nilerr // what it is good for is said where it is used
	}
	password, _ = r.login.Password()
	return r.base.String(), r.login.Username(), password, nil
}
