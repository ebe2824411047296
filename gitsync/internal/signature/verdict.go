package signature

import (
	"slices"
	"strings"
)

// Status is the result of a check. Every status except Good is a reason not to deploy.
type Status string

const (
	// Unchecked means that no check was requested.
	Unchecked Status = ""
	// Good means: signed by a key that is trusted, valid and not revoked.
	Good Status = "good"
	// Missing means that the commit is not signed.
	Missing Status = "unsigned"
	// SignerUnknown means: signed by a key that is not among the trusted ones.
	SignerUnknown Status = "unknown_signer"
	// SignerExpired means that the key, or its entry, or the signature is not valid now.
	SignerExpired Status = "expired"
	// SignerRevoked means that the key was revoked.
	SignerRevoked Status = "revoked"
	// Bad means that the signature is damaged, of an unknown kind, or made for something else than this commit.
	Bad Status = "bad"
	// Unread means that not every signature could be checked.
	Unread Status = "unread"
)

// Person is a name that a signer is known by.
type Person struct{ Name, Email string }

// Verdict is the result of the check of one signature.
type Verdict struct {
	Status Status
	// Signer is an allowed signer's principals, or the name in a PGP key.
	Signer string
	// Key is the fingerprint: of an SSH key "SHA256:…", of a PGP key 40 or 64 hexadecimal digits.
	Key string
	// Detail says more, in words.
	Detail string
	// People are the names that the signer is known by.
	People []Person
}

func against(status Status, detail string) Verdict { return Verdict{Status: status, Detail: detail} }

func sortPeople(people []Person) {
	slices.SortFunc(people, func(a, b Person) int { return strings.Compare(a.Name+"\x00"+a.Email, b.Name+"\x00"+b.Email) })
}
