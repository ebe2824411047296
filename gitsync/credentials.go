package gitsync

import (
	"fmt"
	"log/slog"

	"github.com/honua-io/honua-gitops/gitsync/internal/protocol"
	"github.com/honua-io/honua-gitops/internal/syntax/placeholder"
)

// Credentials identify this program to the Git server. Username and Password may hold
// ${NAME} and ${file:PATH}: they are expanded each time they are used, so that a rotated
// secret is picked up, and only the unexpanded text is kept.
type Credentials struct {
	// Username is for HTTP. If it is "", the user in the URL is sent, or else the one that a token needs. Over SSH the URL
	// names the user.
	Username string
	// Password is for HTTP; over SSH it opens an encrypted key file.
	Password string
	// SSHKeyFile is a private key; if "", the agent and then the keys in ~/.ssh are tried.
	SSHKeyFile string
	// SSHKnownHostsFile lists trusted host keys; if "", ~/.ssh/known_hosts and the system's file.
	SSHKnownHostsFile string
	// CAFile is a PEM file with the CAs to trust for HTTPS. "" selects the system's.
	CAFile string
}

// String names the files and hides the secrets.
func (c Credentials) String() string {
	return fmt.Sprintf("{Username:%s Password:%s SSHKeyFile:%s SSHKnownHostsFile:%s CAFile:%s}",
		hide(c.Username), hide(c.Password), c.SSHKeyFile, c.SSHKnownHostsFile, c.CAFile)
}

// GoString hides the secrets from %#v as well.
func (c Credentials) GoString() string { return "gitsync.Credentials" + c.String() }

var _ slog.LogValuer = Credentials{}

// LogValue hides the secrets from structured logs.
func (c Credentials) LogValue() slog.Value { return slog.StringValue(c.String()) }

// MarshalText hides the secrets from encoders, JSON among them.
func (c Credentials) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

func hide(secret string) string {
	if secret == "" {
		return ""
	}
	return protocol.Redacted
}

func (c Credentials) expand() (protocol.Login, error) {
	username, err := expand("GitOps.Credentials.Username", c.Username)
	if err != nil {
		return protocol.Login{}, err
	}
	password, err := expand("GitOps.Credentials.Password", c.Password)
	if err != nil {
		return protocol.Login{}, err
	}
	return protocol.Login{
		Username: username, Password: password, KeyFile: c.SSHKeyFile, KnownHostsFile: c.SSHKnownHostsFile, CAFile: c.CAFile,
	}, nil
}

// expand replaces the placeholders in text. Its errors name the setting and the placeholder, never a value.
func expand(setting, text string) (string, error) {
	expanded, err := placeholder.Expand(text, placeholder.Resolve)
	if err != nil {
		return "", fmt.Errorf("%w: %s: %w", ErrConfig, setting, err)
	}
	return expanded, nil
}
