package githost

import (
	"strings"
	"testing"
)

func TestCommitPage(t *testing.T) {
	for repository, want := range map[string]string{
		"https://github.com/org/gis.git":                "https://github.com/org/gis/commit/{commit}",
		"git@github.com:org/gis.git":                    "https://github.com/org/gis/commit/{commit}",
		"https://gitlab.example.org/a/b/gis":            "https://gitlab.example.org/a/b/gis/-/commit/{commit}",
		"ssh://git@git.example.org:2222/org/gis.git":    "https://git.example.org/org/gis/commit/{commit}",
		"https://bitbucket.org/org/gis.git":             "https://bitbucket.org/org/gis/commits/{commit}",
		"https://dev.azure.com/org/project/_git/gis":    "https://dev.azure.com/org/project/_git/gis/commit/{commit}",
		"git@ssh.dev.azure.com:v3/org/project/gis":      "https://dev.azure.com/org/project/_git/gis/commit/{commit}",
		"git@ssh.bitbucket.org:org/gis.git":             "https://bitbucket.org/org/gis/commits/{commit}",
		"ssh://git@ssh.github.com:443/org/gis.git":      "https://github.com/org/gis/commit/{commit}",
		"ssh://git@altssh.gitlab.com:443/org/gis.git":   "https://gitlab.com/org/gis/-/commit/{commit}",
		"file:///srv/gis.git":                           "",
		"/srv/gis.git":                                  "",
		"https://git.example.org:8443/org/gis.git":      "https://git.example.org:8443/org/gis/commit/{commit}",
		"http://git.example.org/org/gis.git":            "",
		"https://user@git.example.org/org/my%20gis.git": "https://git.example.org/org/my%20gis/commit/{commit}",
	} {
		if got := CommitPage(repository); got != want {
			t.Errorf("CommitPage(%q) = %q, want %q", repository, got, want)
		}
	}
}

func TestNameAndCommitPageHaveNoCredentials(t *testing.T) {
	for repository, want := range map[string]string{
		"https://github.com/org/gis.git":                   "github.com/org/gis",
		"git@github.com:org/gis.git":                       "github.com/org/gis",
		"ssh://git@git.example.org:2222/org/gis.git":       "git.example.org/org/gis",
		"http://ada:secret@git.example.org:8080/gis.git":   "git.example.org:8080/gis",
		"https://secret@git.example.org/gis.git?token=abc": "git.example.org/gis",
		"file:///srv/gis.git":                              "gis",
		"/home/ada/gis/.git/":                              "gis",
		"https://ada:12/secret@git.example.org/gis.git":    "",
		"https://ada:12/secret?@git.example.org/gis.git":   "",
		"https://ada:%secret@git.example.org":              "",
		"https://ada:sec?ret@git.example.org/gis.git":      "",
		"https://ada:12?secret@git.example.org/gis.git":    "",
		"https://ada:12#secret@git.example.org/gis.git":    "",
		"ada:secret@git.example.org:gis.git":               "",
		"":                                                 "",
	} {
		if got := Name(repository); got != want {
			t.Errorf("Name(%q) = %q, want %q", repository, got, want)
		}
		if page := CommitPage(repository); strings.Contains(page, "secret") {
			t.Errorf("CommitPage(%q) = %q", repository, page)
		}
	}
}

func TestAPI(t *testing.T) {
	for _, test := range []struct{ kind, repository, configured, base, name string }{
		{"github", "https://github.com/org/gis.git", "", "https://api.github.com", "org/gis"},
		{"github", "ssh://git@ssh.github.com:443/org/gis.git", "", "https://api.github.com", "org/gis"},
		{"github", "git@octocorp.ghe.com:org/gis.git", "", "https://api.octocorp.ghe.com", "org/gis"},
		{"github", "https://github.example.org/org/gis", "", "https://github.example.org/api/v3", "org/gis"},
		{"gitea", "https://example.org/gitea/org/gis.git", "", "https://example.org/gitea/api/v1", "org/gis"},
		{"gitea", "https://example.org/code/gitea/org/gis.git", "https://internal.example.org/api/v1/", "https://internal.example.org/api/v1", "org/gis"},
		{"forgejo", "git@example.org:org/gis.git", "https://example.org/forgejo/api/v1", "https://example.org/forgejo/api/v1", "org/gis"},
		{"gitlab", "https://gitlab.com/a/b/gis.git", "", "https://gitlab.com/api/v4", "a/b/gis"},
		{"gitlab", "ssh://git@altssh.gitlab.com:443/a/b/gis.git", "", "https://gitlab.com/api/v4", "a/b/gis"},
		{"gitlab", "https://example.org/gitlab/a/b/gis.git", "https://example.org/gitlab/api/v4", "https://example.org/gitlab/api/v4", "a/b/gis"},
		{"gitlab", "https://example.org/a/b/gis.git", "https://example.org/api/v4", "https://example.org/api/v4", "a/b/gis"},
		{"gitlab", "git@example.org:gitlab/gis.git", "https://example.org/gitlab/api/v4", "https://example.org/gitlab/api/v4", "gitlab/gis"},
	} {
		if base, name := API(test.kind, test.repository, test.configured); base != test.base || name != test.name {
			t.Errorf("%s at %s: %s and %s, want %s and %s", test.kind, test.repository, base, name, test.base, test.name)
		}
	}
}

func TestKind(t *testing.T) {
	for host, want := range map[string]string{"github.com": "github", "octocorp.ghe.com": "github", "gitlab.example.org": "gitlab", "codeberg.org": "forgejo", "git.example.org": ""} {
		if got := Kind(host); got != want {
			t.Errorf("Kind(%q) = %q, want %q", host, got, want)
		}
	}
}
