// Package githost derives the URLs of a Git host's web pages from the URL of a repository.
package githost

import (
	"net/url"
	"strings"
)

// placeholder stands for the commit's id in the result of CommitPage.
const placeholder = "{commit}"

// CommitPage returns the address of a commit's web page, with Placeholder for the commit's id, or "" if the repository
// is on no host with such pages. GitHub, Gitea and Forgejo have /commit/ID, GitLab has /-/commit/ID, Bitbucket Cloud
// has /commits/ID, and Azure DevOps has /commit/ID below _git. Any other host is treated like Gitea or Forgejo.
func CommitPage(repository string) string {
	host, path := split(repository)
	path = strings.TrimSuffix(strings.Trim(path, "/"), ".git")
	if host == "" || path == "" || hasUnescapedCredentials(repository) {
		return ""
	}
	name, _, _ := strings.Cut(host, ":")
	separator := "/commit/"
	switch {
	case strings.Contains(name, "gitlab"):
		separator = "/-/commit/"
	case name == "bitbucket.org":
		separator = "/commits/"
	case name == "ssh.dev.azure.com": // v3/organisation/project/repository
		parts := strings.Split(path, "/")
		if len(parts) != 4 {
			return ""
		}
		host = "dev.azure.com"
		path = parts[1] + "/" + parts[2] + "/_git/" + parts[3]
	}
	return "https://" + host + "/" + path + separator + placeholder
}

// hasUnescapedCredentials reports whether an @ follows what seems to be the host. That happens if a password has a
// character such as / or ?, and then parts of the credentials would pass for the host and the path.
func hasUnescapedCredentials(repository string) bool {
	separators := ":" // user@host:path
	if _, rest, isURL := strings.Cut(repository, "://"); isURL {
		repository = rest
		separators = "/?#"
	}
	hostEnd := strings.IndexAny(repository, separators)
	return hostEnd >= 0 && strings.Contains(repository[hostEnd:], "@")
}

// split returns the host and the path of an address. It omits the port of an SSH address, because the web pages have
// another port.
func split(repository string) (host, path string) {
	if !strings.Contains(repository, "://") { // user@host:path
		login, path, found := strings.Cut(repository, ":")
		if !found || strings.Contains(login, "/") {
			return "", ""
		}
		return webHost(login[strings.LastIndex(login, "@")+1:]), path
	}
	u, err := url.Parse(repository)
	if err != nil {
		return "", ""
	}
	switch u.Scheme {
	case "https":
		return u.Host, u.EscapedPath()
	case "ssh":
		return webHost(u.Hostname()), u.EscapedPath()
	}
	return "", ""
}

// webHost returns the host with the web pages for a host that offers SSH on port 443.
func webHost(ssh string) string {
	switch ssh {
	case "ssh.github.com":
		return "github.com"
	case "altssh.gitlab.com":
		return "gitlab.com"
	case "ssh.bitbucket.org", "altssh.bitbucket.org":
		return "bitbucket.org"
	}
	return ssh
}
