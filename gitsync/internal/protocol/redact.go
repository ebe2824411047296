package protocol

import "strings"

// Redact returns a repository URL without user information, query and fragment, for logs, errors and API responses. A
// string that looks like a URL but cannot be parsed safely is replaced altogether.
func Redact(address string) string {
	scheme, rest, ok := strings.Cut(address, "://")
	if !ok {
		return redactSCP(address)
	}
	rest, _, _ = strings.Cut(rest, "#")
	rest, _, _ = strings.Cut(rest, "?")
	authority, path, hasPath := strings.Cut(rest, "/")
	authority = authority[strings.LastIndexByte(authority, '@')+1:]
	if !plainAuthority(authority, path) {
		return scheme + "://" + Redacted
	}
	if hasPath {
		return scheme + "://" + authority + "/" + path
	}
	return scheme + "://" + authority
}

// redactSCP removes the user from user@host:path.
func redactSCP(address string) string {
	authority, path, ok := strings.Cut(address, ":")
	if !ok || strings.Contains(authority, "/") {
		return address
	}
	if strings.Contains(path, "@") { // user:password@host, without a scheme
		return Redacted
	}
	return authority[strings.LastIndexByte(authority, '@')+1:] + ":" + path
}

// plainAuthority reports whether authority is a host with an optional numeric port. Otherwise the beginning of a secret
// that has a '/' could be taken for the host. Such a secret can also begin with digits, as in ada:12/34@example.com.
func plainAuthority(authority, path string) bool {
	if strings.HasPrefix(authority, "[") { // IPv6
		return true
	}
	_, port, ok := strings.Cut(authority, ":")
	if !ok {
		return true
	}
	return strings.Trim(port, "0123456789") == "" && !strings.Contains(path, "@")
}
