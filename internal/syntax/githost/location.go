package githost

import (
	"net/url"
	"strings"
)

// Location returns the host and the path of a repository, such as github.com and owner/name. Both are empty if the
// repository is not on a host.
func Location(repository string) (host, path string) {
	if rest, plain := strings.CutPrefix(repository, "http://"); plain {
		repository = "https://" + rest
	}
	host, path = split(repository)
	return host, strings.TrimSuffix(strings.Trim(path, "/"), ".git")
}

// Name returns what people call a repository: its host and path, such as github.com/owner/name, or the name of its folder
// if it is on no host. It has no credentials, and is empty if a malformed URL could hide some in it.
func Name(repository string) string {
	if hasUnescapedCredentials(repository) {
		return ""
	}
	if host, path := Location(repository); host != "" && path != "" {
		return host + "/" + path
	}
	if strings.ContainsAny(repository, "@?") {
		return ""
	}
	folder := strings.TrimSuffix(strings.TrimRight(repository, "/"), ".git")
	folder = strings.TrimRight(folder, "/") // of a path that ends in /.git
	return folder[strings.LastIndex(folder, "/")+1:]
}

// Kind guesses from the name of a Git host which program it runs: github, gitlab, gitea or forgejo. It returns "" if
// the name does not tell.
func Kind(host string) string {
	for _, known := range []struct{ part, kind string }{
		{"github", "github"}, {".ghe.com", "github"}, {"gitlab", "gitlab"}, {"gitea", "gitea"}, {"forgejo", "forgejo"}, {"codeberg.org", "forgejo"},
	} {
		if strings.Contains(host, known.part) {
			return known.kind
		}
	}
	return ""
}

// API returns the address of the API of a Git host, without a slash at its end, and the name that a repository has there.
// configured is the address of the API if somebody has set it, otherwise "".
//
// A host can be below a path, such as https://example.org/gitea. At GitHub, Gitea and Forgejo each repository has an owner
// and a name, so that what comes before them is the path of the host. At GitLab groups can be in groups, so that only the
// configured address shows the path of the host.
func API(kind, repository, configured string) (base, name string) {
	host, name := Location(repository)
	base = strings.TrimSuffix(configured, "/")
	if kind == "gitlab" {
		if base == "" {
			return "https://" + host + "/api/v4", name
		}
		u, err := url.Parse(base)
		if below, found := strings.CutSuffix(base, "/api/v4"); err == nil && found && strings.HasPrefix(repository, "http") { // SSH has no such path
			root := strings.Trim(strings.TrimPrefix(below, u.Scheme+"://"+u.Host), "/")
			name = strings.TrimPrefix(name, root+"/")
		}
		return base, name
	}
	above := ""
	if parts := strings.Split(name, "/"); len(parts) > 2 {
		above = "/" + strings.Join(parts[:len(parts)-2], "/")
		name = strings.Join(parts[len(parts)-2:], "/")
	}
	switch {
	case base != "":
	case kind != "github":
		base = "https://" + host + above + "/api/v1"
	case host == "github.com" || strings.HasSuffix(host, ".ghe.com"): // GitHub Enterprise Cloud with data residency
		base = "https://api." + host
	default:
		base = "https://" + host + above + "/api/v3"
	}
	return base, name
}
