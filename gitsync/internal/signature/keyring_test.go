package signature

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// The signatures in testdata were made by Git with GnuPG, and by Git with OpenSSH.
func TestRealSignatures(t *testing.T) {
	const folder = "testdata/"
	keys := Keys{PGPKeyrings: []string{folder + "pgp.asc"}, SSHAllowedSigners: folder + "allowed_signers"}
	for _, file := range []string{folder + "pgp.asc", folder + "allowed_signers"} {
		if err := os.Chmod(file, 0o644); err != nil { // with umask 002 the group could write to it
			t.Fatal(err)
		}
	}
	ring, err := Open(keys, time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC))
	if err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]Verdict{
		"pgp.commit": {Status: Good, Signer: "Ada Lovelace <ada@example.com>"},
		"ssh.commit": {Status: Good, Signer: "grace@example.com,ops@example.com"},
	} {
		raw, err := os.ReadFile(folder + file)
		if err != nil {
			t.Fatal(err)
		}
		if got := ring.Check(raw); got.Status != want.Status || got.Signer != want.Signer || got.Key == "" {
			t.Errorf("%s: %+v", file, got)
		}
		for at := range raw { // no changed byte leaves a good signature, except in its armor
			mutated := slices.Clone(raw)
			mutated[at] ^= 1
			if got := ring.Check(mutated); got.Status == Good && !inArmor(raw, at) {
				t.Errorf("%s: good with byte %d changed", file, at)
			}
		}
	}
}

// inArmor reports whether a byte is in the header with the signature. Some bytes there, such as dashes and the
// checksum, can change without harm.
func inArmor(raw []byte, at int) bool {
	begin := strings.Index(string(raw), "gpgsig ")
	end := strings.Index(string(raw), "\n\n")
	return at >= begin && at <= end
}

// A commit with two signature headers is refused. Git would join them into a signature that nobody made.
func TestTwoSignatures(t *testing.T) {
	if _, _, err := splitSignature([]byte("tree 1\ngpgsig a\n b\ngpgsig c\n\nmessage")); !errors.Is(err, errSignedMore) {
		t.Error(err)
	}
}

func TestSignerTimes(t *testing.T) {
	for text, want := range map[string]string{
		"20260102Z": "2026-01-02T00:00:00Z", "202601020304Z": "2026-01-02T03:04:00Z", "20260102030405Z": "2026-01-02T03:04:05Z",
		"2026": "", "": "", "Z": "", "20261301Z": "", "2026010203040506": "",
	} {
		got, err := signerTime(text)
		if (err == nil) != (want != "") || (err == nil && got.UTC().Format(time.RFC3339) != want) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

// FuzzAllowedSigners reads files of signers and of revoked keys. An accepted file of signers names keys.
func FuzzAllowedSigners(f *testing.F) {
	const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIF5Nw59eQm4PuxBQ7+C82xPDc46rwTlOc/prhBZ8Ig9"
	for _, text := range []string{
		"a@b " + key, `"a b,c" ` + key, `a namespaces="git,f*",valid-after="20260101Z",valid-before="202601012359" ` + key + " comment",
		"# x\n\n" + key, "a cert-authority " + key, "a\tb", `"`, "SHA256:abc\n" + key, "SSHKRL\n\x00",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		signers, err := parseAllowedSigners(text)
		if err == nil && len(signers) == 0 {
			t.Error("accepted, and names nobody")
		}
		for _, s := range signers {
			if s.key == nil || (s.principals == "" && s.forGit() && s.key == nil) {
				t.Errorf("%+v", s)
			}
			s.valid(time.Unix(1, 0))
		}
		_, _ = parseRevokedKeys(text)
	})
}

// FuzzSplitSignature splits commits, and checks that the signed part has no signature.
func FuzzSplitSignature(f *testing.F) {
	for _, file := range []string{"pgp", "ssh"} {
		raw, err := os.ReadFile("testdata/" + file + ".commit")
		if err != nil {
			f.Fatal(err)
		}
		f.Add(raw)
	}
	f.Add([]byte("tree 1\ngpgsig a\n b\ngpgsig-sha256 c\n d\n\nmessage\n\nmore"))
	f.Add([]byte("gpgsig"))
	f.Add([]byte("gpgsig\n\ngpgsig")) // a header that is empty without its signature
	f.Fuzz(func(t *testing.T, raw []byte) {
		signed, _, err := splitSignature(raw)
		if err != nil {
			return
		}
		if _, _, err := splitSignature(signed); !errors.Is(err, errUnsigned) {
			t.Errorf("%q is left of %q: %v", signed, raw, err)
		}
	})
}
