package gitsync

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

var required = Verification{Mode: VerifyRequired}

func TestSignatures(t *testing.T) {
	grace := newSSHKey(t)
	mallory := newSSHKey(t)
	ada := newPGPKey(t, "Ada", "ada@example.com", 0)
	old := newPGPKey(t, "Old", "old@example.com", 30*time.Minute)
	stolen := newPGPKey(t, "Stolen", "stolen@example.com", 0)
	stranger := newPGPKey(t, "Stranger", "x@example.com", 0)
	late := newSSHKey(t)
	gone := newSSHKey(t)
	mail := newSSHKey(t)
	keys := keyFiles(t, ada.public()+old.public()+stolen.revoked(), strings.Join([]string{
		"# who may", "", `"grace@example.com,!x" ` + grace.line() + " Grace",
		`late@example.com namespaces="file,gi?",valid-before="20200101Z" ` + late.line(),
		`gone@example.com ` + gone.line(), `mail@example.com namespaces="file" ` + mail.line(),
	}, "\n"), "# lost\n"+gone.line()+"\nSHA256:whatever\n")
	swapped := func(key sshKey) func([]byte) string { // a signature of another commit
		return func([]byte) string { return key.sign([]byte("tree 0\n\nanother\n")) }
	}
	text := func(text string) func([]byte) string { return func([]byte) string { return text } }
	for name, test := range map[string]struct {
		sign   func([]byte) string
		status SignatureStatus
		signer string
	}{
		"SSH":                {grace.sign, SignatureGood, "grace@example.com,!x"},
		"PGP":                {ada.sign, SignatureGood, "Ada <ada@example.com>"},
		"nothing":            {nil, SignatureMissing, ""},
		"unknown SSH":        {mallory.sign, SignerUnknown, ""},
		"unknown PGP":        {stranger.sign, SignerUnknown, ""},
		"expired SSH":        {late.sign, SignerExpired, "late@example.com"},
		"expired PGP":        {old.sign, SignerExpired, "Old <old@example.com>"},
		"revoked SSH":        {gone.sign, SignerRevoked, "gone@example.com"},
		"revoked PGP":        {stolen.sign, SignerRevoked, "Stolen <stolen@example.com>"},
		"of another commit":  {swapped(grace), SignatureBad, ""},
		"for files":          {func(c []byte) string { return grace.signFor("file", c) }, SignatureBad, ""},
		"may not sign here":  {mail.sign, SignerUnknown, ""},
		"PGP of another":     {func([]byte) string { return ada.sign([]byte("x")) }, SignatureBad, ""},
		"no signature":       {text("hello"), SignatureBad, ""},
		"X.509":              {text("-----BEGIN SIGNED MESSAGE-----\n-----END SIGNED MESSAGE-----"), SignatureBad, ""},
		"broken SSH":         {text("-----BEGIN SSH SIGNATURE-----\nAAAA\n-----END SSH SIGNATURE-----"), SignatureBad, ""},
		"broken PGP":         {text("-----BEGIN PGP SIGNATURE-----\n\nAAAA\n-----END PGP SIGNATURE-----"), SignatureBad, ""},
		"a key, not a proof": {text(ada.public()), SignatureBad, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			sha := s.repo.Commit(gitserver.Change{Files: sample(nil), Sign: test.sign})
			m := s.open(s.fileURL(), func(c *Config) { c.Keys = keys })
			got := read(t, m, Request{Commit: sha, Verification: required}).Signature
			if got.Status != test.status || got.Signer != test.signer || got.Commit != sha {
				t.Errorf("%+v", got)
			}
			if (got.Detail == "") != (test.status == SignatureGood || test.status == SignatureMissing) {
				t.Errorf("detail %q", got.Detail)
			}
			if none := read(t, m, Request{Commit: sha}); none.Signature.Status != SignatureUnchecked {
				t.Errorf("unasked: %+v", none.Signature)
			}
		})
	}
}

// Either the newest commit or every one since the deployed commit has to be signed. Signers are contributors, also if a
// child process reads.
func TestEveryCommit(t *testing.T) {
	grace := newSSHKey(t)
	hugo := newSSHKey(t)
	keys := keyFiles(t, "", "grace@example.com "+grace.line()+"\nhugo@example.com "+hugo.line()+"\n", "")
	s := newSite(t)
	commit := func(message string, sign func([]byte) string) string {
		return s.repo.Commit(gitserver.Change{Files: sample(map[string]string{"x": message}), Message: message, Sign: sign})
	}
	unsigned := commit("first", nil)
	deployed := commit("second", grace.sign)
	middle := commit("third", nil)
	signed := commit("fourth", hugo.sign)
	newest := commit("fifth", grace.sign)
	m := s.open(s.fileURL(), inChild(t), func(c *Config) { c.Keys = keys })
	check := func(commit, deployed string, every bool, status SignatureStatus, about string) *Result {
		t.Helper()
		got := read(t, m, Request{Commit: commit, Deployed: deployed, Verification: Verification{Mode: VerifyRequired, EveryCommit: every}})
		if got.Signature.Status != status || got.Signature.Commit != about {
			t.Errorf("%+v", got.Signature)
		}
		return got
	}
	got := check(newest, deployed, false, SignatureGood, newest)
	if !hasSigner(got, "grace@example.com") || !hasSigner(got, "hugo@example.com") {
		t.Errorf("%+v", got.Contributors)
	}
	check(newest, deployed, true, SignatureMissing, middle)
	check(newest, middle, true, SignatureGood, newest)
	check(signed, middle, true, SignatureGood, signed)
	check(middle, deployed, false, SignatureMissing, middle)
	check(newest, "", true, SignatureGood, newest)           // nothing came before
	check(deployed, deployed, true, SignatureGood, deployed) // nothing is new
	check(unsigned, unsigned, true, SignatureMissing, unsigned)

	// Rewriting the branch does not avoid the check: all commits count that are not in the deployed history.
	away := s.repo.Commit(gitserver.Change{Files: sample(map[string]string{"x": "away"}), Parents: []string{deployed}})
	rewritten := commit("rewritten", grace.sign)
	if got := check(rewritten, newest, true, SignatureMissing, away); got.Relation != Rewritten {
		t.Errorf("the relation is %s", got.Relation)
	}
	check(rewritten, newest, false, SignatureGood, rewritten)
	check(rewritten, away, true, SignatureGood, rewritten)
}

func hasSigner(r *Result, email string) bool {
	return slices.ContainsFunc(r.Contributors, func(c Contributor) bool { return c.Email == email && c.Role == Signer })
}

// If the history is longer than what is read, the contributors are unknown, and not every commit counts as checked.
func TestLongHistoryIsNotVerified(t *testing.T) {
	grace := newSSHKey(t)
	r := &Result{Commit: CommitInfo{SHA: strings.Repeat("1", 40)}}
	s := newSite(t)
	sha := s.repo.Commit(gitserver.Change{Files: sample(nil), Sign: grace.sign})
	store, err := openObjects(repository.Layout{Common: s.repo.Dir, Own: s.repo.Dir}, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	r.Commit.SHA = sha
	line := lineage{relation: FastForward}
	for range maxVerified + 1 {
		line.fresh = append(line.fresh, sha+"x")
	}
	line.fresh = line.fresh[:1]
	line.truncated = true
	line.fresh[0] = sha
	asked := checking{Mode: VerifyRequired, EveryCommit: true, keys: keyFiles(t, "", "grace@example.com "+grace.line(), "")}
	if err := r.verify(t.Context(), store, line, asked); err != nil || r.Signature.Status != SignatureUnread {
		t.Errorf("%+v, %v", r.Signature, err)
	}
	asked.EveryCommit = false
	if err := r.verify(t.Context(), store, line, asked); err != nil || r.Signature.Status != SignatureGood {
		t.Errorf("%+v, %v", r.Signature, err)
	}
}

// All commits are checked up to the limit. With one more, the result is that
// not every signature could be checked.
func TestVerifiedCommitsAreLimited(t *testing.T) {
	grace := newSSHKey(t)
	s := newSite(t)
	earlier := s.repo.Commit(gitserver.Change{Files: sample(nil), Sign: grace.sign})
	head := s.repo.Commit(gitserver.Change{Files: sample(nil), Sign: grace.sign})
	store, err := openObjects(repository.Layout{Common: s.repo.Dir, Own: s.repo.Dir}, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	asked := checking{Mode: VerifyRequired, EveryCommit: true, keys: keyFiles(t, "", "grace@example.com "+grace.line(), "")}
	for behind, want := range map[int]SignatureStatus{maxVerified - 1: SignatureGood, maxVerified: SignatureUnread} {
		r := &Result{Commit: CommitInfo{SHA: head}}
		line := lineage{relation: FastForward, fresh: slices.Repeat([]string{earlier}, behind)}
		if err := r.verify(t.Context(), store, line, asked); err != nil || r.Signature.Status != want {
			t.Errorf("%d commits behind the head: %+v, %v", behind, r.Signature, err)
		}
		if r.ContributorsUnknown != (want == SignatureUnread) {
			t.Errorf("%d commits behind the head: contributors unknown: %v", behind, r.ContributorsUnknown)
		}
	}
}

// Key files that cannot be used are an error if signatures are required. Otherwise they are only reported. The files
// are read each time.
func TestKeyFiles(t *testing.T) {
	grace := newSSHKey(t)
	ada := newPGPKey(t, "Ada", "ada@example.com", 0)
	s := newSite(t)
	sha := s.repo.Commit(gitserver.Change{Files: sample(nil), Sign: grace.sign})
	good := keyFiles(t, ada.public(), "grace@example.com "+grace.line(), "x")
	private := keyFiles(t, "-----BEGIN PGP PRIVATE KEY BLOCK-----\n\nAAAA\n-----END PGP PRIVATE KEY BLOCK-----\n", "", "")
	for name, keys := range map[string]Keys{
		"none":               {},
		"missing":            {SSHAllowedSigners: filepath.Join(t.TempDir(), "gone")},
		"a folder":           {SSHAllowedSigners: t.TempDir()},
		"no signer":          keyFiles(t, "", "# nobody\n", ""),
		"no key":             keyFiles(t, "", "grace@example.com\n", ""),
		"unknown option":     keyFiles(t, "", "grace@example.com verify-twice "+grace.line(), ""),
		"authority":          keyFiles(t, "", "*@example.com cert-authority "+grace.line(), ""),
		"no time":            keyFiles(t, "", `grace@example.com valid-before="soon" `+grace.line(), ""),
		"open quote":         keyFiles(t, "", `"grace@example.com `+grace.line(), ""),
		"no PGP":             keyFiles(t, "hello", "", ""),
		"private PGP":        private,
		"binary revocations": {SSHAllowedSigners: good.SSHAllowedSigners, SSHRevokedKeys: keyFiles(t, "", "", "SSHKRL\n\x00").SSHRevokedKeys},
		"no revocation":      {SSHAllowedSigners: good.SSHAllowedSigners, SSHRevokedKeys: good.SSHRevokedKeys},
	} {
		m := s.open(s.fileURL(), func(c *Config) { c.Keys = keys })
		_, err := m.Read(t.Context(), Request{Commit: sha, Environment: "production", Verification: required})
		if !errors.Is(err, ErrKeys) || KindOf(err) != Configuration {
			t.Errorf("%s: %v", name, err)
		}
		got := read(t, m, Request{Commit: sha, Verification: Verification{Mode: VerifyWarn}})
		if got.Signature.Status != SignatureUnread || got.Signature.Detail == "" {
			t.Errorf("%s: %+v", name, got.Signature)
		}
	}
	file := keyFiles(t, "", "hugo@example.com "+newSSHKey(t).line(), "")
	m := s.open(s.fileURL(), inChild(t), func(c *Config) { c.Keys = file })
	if got := read(t, m, Request{Commit: sha, Verification: required}); got.Signature.Status != SignerUnknown {
		t.Errorf("%+v", got.Signature)
	}
	if err := os.WriteFile(file.SSHAllowedSigners, []byte("grace@example.com "+grace.line()), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := read(t, m, Request{Commit: sha, Verification: required}); got.Signature.Status != SignatureGood {
		t.Errorf("the file changed: %+v", got.Signature)
	}
	if err := os.Chmod(file.SSHAllowedSigners, 0o620); err != nil {
		t.Fatal(err)
	}
	if _, err := m.Read(t.Context(), Request{Commit: sha, Environment: "production", Verification: required}); !errors.Is(err, ErrKeys) || !strings.Contains(fmt.Sprint(err), "chmod") {
		t.Errorf("anybody may write it: %v", err)
	}
}

// I38: keys are valid by the cluster clock, also in the child process.
func TestKeysExpireByTheClusterClock(t *testing.T) {
	grace := newSSHKey(t)
	s := newSite(t)
	sha := s.repo.Commit(gitserver.Change{Files: sample(nil), Sign: grace.sign})
	keys := keyFiles(t, "", `grace@example.com valid-before="20200101Z" `+grace.line(), "")
	for year, want := range map[int]SignatureStatus{2019: SignatureGood, 2021: SignerExpired} {
		m := s.open(s.fileURL(), inChild(t), func(c *Config) {
			c.Keys = keys
			c.ClusterTime = func() time.Time { return time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC) }
		})
		if got := read(t, m, Request{Commit: sha, Verification: required}).Signature; got.Status != want {
			t.Errorf("in %d: %+v", year, got)
		}
	}
}
