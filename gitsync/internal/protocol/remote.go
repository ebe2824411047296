package protocol

import (
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
	"github.com/honua-io/honua-gitops/gitsync/internal/untrusted"
)

// Remote is a parsed repository address.
type Remote struct {
	Scheme string // "file", "http", "https" or "ssh"
	// Path is the directory for file, the repository's path for ssh.
	Path string
	// base is the repository's address for http and https, without user information.
	base *url.URL
	// user and address ("host:port") are for ssh.
	user, address string
	// login is the user information of an http address.
	login *url.Userinfo
}

// SSHEndpoint returns the server's host:port, or "" unless the scheme is ssh.
func (r Remote) SSHEndpoint() string { return r.address }

const urlForms = "use https://host/path, ssh://user@host/path, git@host:path or file:///absolute/path"

// Parse understands the forms of GitOps.RepositoryUrl. Its errors are ErrConfig,
// hold no secret and say what to write instead.
func Parse(text string) (Remote, error) {
	if text == "" {
		return Remote{}, fmt.Errorf("%w: no repository URL; %s", failure.ErrConfig, urlForms)
	}
	if strings.ContainsFunc(text, untrusted.IsControl) || strings.HasPrefix(text, "-") {
		return Remote{}, fmt.Errorf("%w: the repository URL holds a control character or begins with '-'", failure.ErrConfig)
	}
	if !strings.Contains(text, "://") {
		return parseSCP(text)
	}
	parsed, err := url.Parse(text)
	if err != nil {
		return Remote{}, fmt.Errorf("%w: %s is not a URL; %s", failure.ErrConfig, Redact(text), urlForms)
	}
	if parsed.RawQuery != "" || parsed.Fragment != "" || parsed.ForceQuery {
		return Remote{}, fmt.Errorf("%w: the repository URL %s must not have a query or fragment; put a token into GitOps.Credentials.Password",
			failure.ErrConfig, Redact(text))
	}
	switch strings.ToLower(parsed.Scheme) {
	case "file":
		return parseFile(parsed)
	case "http", "https":
		return parseHTTP(parsed)
	case "ssh", "git+ssh", "ssh+git":
		return parseSSH(parsed)
	}
	return Remote{}, fmt.Errorf("%w: scheme %q of the repository URL is not supported; %s", failure.ErrConfig, parsed.Scheme, urlForms)
}

func parseFile(u *url.URL) (Remote, error) {
	if u.User != nil || (u.Host != "" && u.Host != "localhost") {
		return Remote{}, fmt.Errorf("%w: %s names a host; write file:///absolute/path", failure.ErrConfig, Redact(u.String()))
	}
	path := filepath.FromSlash(u.Path)
	if !filepath.IsAbs(path) {
		return Remote{}, fmt.Errorf("%w: %s is not absolute; write file:///absolute/path", failure.ErrConfig, Redact(u.String()))
	}
	return Remote{Scheme: "file", Path: filepath.Clean(path)}, nil
}

func parseHTTP(u *url.URL) (Remote, error) {
	if u.Hostname() == "" {
		return Remote{}, fmt.Errorf("%w: %s names no host; %s", failure.ErrConfig, Redact(u.String()), urlForms)
	}
	base := *u
	base.User = nil
	base.Scheme = strings.ToLower(base.Scheme)
	base.Path = strings.TrimRight(base.Path, "/")
	base.RawPath = strings.TrimRight(base.RawPath, "/")
	return Remote{Scheme: base.Scheme, base: &base, login: u.User}, nil
}

func parseSSH(u *url.URL) (Remote, error) {
	path := u.Path
	if strings.HasPrefix(path, "/~") { // relative to a home directory on the server
		path = path[1:]
	}
	if _, hasPassword := u.User.Password(); hasPassword {
		return Remote{}, fmt.Errorf("%w: %s holds a password; use GitOps.Credentials.SshKeyFile", failure.ErrConfig, Redact(u.String()))
	}
	return sshRemote(u.User.Username(), u.Hostname(), u.Port(), path)
}

// parseSCP understands [user@]host:path.
func parseSCP(text string) (Remote, error) {
	authority, path, ok := strings.Cut(text, ":")
	if !ok || strings.Contains(authority, "/") || len(authority) < 2 {
		return Remote{}, fmt.Errorf("%w: %q is not a repository URL; %s", failure.ErrConfig, Redact(text), remedyFor(text))
	}
	user, host, ok := strings.Cut(authority, "@")
	if !ok {
		user = ""
		host = authority
	}
	return sshRemote(user, host, "", path)
}

func remedyFor(text string) string {
	if abs, err := filepath.Abs(text); err == nil && !strings.ContainsAny(text, "@:") {
		return fmt.Sprintf("for a directory write file://%s", filepath.ToSlash(abs))
	}
	return urlForms
}

func sshRemote(user, host, port, path string) (Remote, error) {
	if host == "" || path == "" || path == "/" || strings.HasPrefix(host, "-") {
		return Remote{}, fmt.Errorf("%w: the SSH URL needs a host and a path; %s", failure.ErrConfig, urlForms)
	}
	if user == "" {
		user = "git"
	}
	if port == "" {
		port = "22"
	}
	return Remote{Scheme: "ssh", user: user, address: net.JoinHostPort(host, port), Path: path}, nil
}

// WithLogin returns the credentials for this server. Like git, it uses the user in the address if no other one is
// configured, and the password in the address only for that user.
func (r Remote) WithLogin(l Login) Login {
	if r.login != nil && (l.Username == "" || l.Username == r.login.Username()) {
		l.Username = r.login.Username()
		if password, set := r.login.Password(); set && l.Password == "" {
			l.Password = password
		}
	}
	if l.Username == "" && l.Password != "" && r.base != nil {
		l.Username = tokenUser(r.base.Hostname())
		l.guessed = true
	}
	return l
}

// tokenUser returns the user name that a token needs. Most hosts take any; Bitbucket Cloud has a name for each kind of
// token, and this is the one of repository, project and workspace access tokens
// (https://support.atlassian.com/bitbucket-cloud/docs/using-access-tokens/).
func tokenUser(host string) string {
	if strings.EqualFold(host, "bitbucket.org") {
		return "x-token-auth"
	}
	return "git"
}
