package sshkeys

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func newPublicKey(t *testing.T, repository string) string {
	t.Helper()
	private, err := NewDeployKey(repository)
	if err != nil {
		t.Fatal(err)
	}
	public, err := PublicKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return public
}

func TestDeployKeySuitsTheGitHost(t *testing.T) {
	for repository, want := range map[string]string{
		"git@github.com:org/maps.git":                        "ssh-ed25519 ",
		"git@ssh.dev.azure.com:v3/org/project/maps":          "ssh-rsa ",
		"org@vs-ssh.VisualStudio.com:v3/org/project/maps":    "ssh-rsa ",
		"ssh://tfs.example.org/Collection/project/_git/maps": "ssh-rsa ",
	} {
		if got := newPublicKey(t, repository); !strings.HasPrefix(got, want) {
			t.Errorf("%s gets the key %s", repository, got)
		}
	}
}

func TestKnownSkipsBadLinesAndRevokedKeys(t *testing.T) {
	key := newPublicKey(t, "")
	good := "git.example.org " + key + "\n"
	bad := "truncated ssh-ed25519 AAAA\r\nword\n|1|broken-hash " + key + "\n"
	for _, test := range []struct{ content, want string }{
		{content: bad + good + bad, want: good},
		{content: bad + good + "@revoked * " + key},
	} {
		file := filepath.Join(t.TempDir(), "known_hosts")
		if err := os.WriteFile(file, []byte(test.content), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := Known(file, "git.example.org:22")
		if got != test.want || err != nil {
			t.Errorf("%q: got %q, %v", test.content, got, err)
		}
	}
}
