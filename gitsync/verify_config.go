package gitsync

import "github.com/honua-io/honua-gitops/gitsync/internal/signature"

// VerifyMode says whether commits have to be signed.
type VerifyMode string

const (
	// VerifyNone checks no signature.
	VerifyNone VerifyMode = ""
	// VerifyWarn reports bad signatures, and accepts the commits.
	VerifyWarn VerifyMode = "warn"
	// VerifyRequired is for callers who accept only commits with the status SignatureGood.
	VerifyRequired VerifyMode = "required"
)

// Verification says which signatures a read checks.
type Verification struct {
	Mode VerifyMode
	// EveryCommit means that all commits since the deployed one have to be signed, not only the newest.
	EveryCommit bool
}

// Keys name the files with the keys that may sign. They are read at every check, so that a change takes effect at once.
type Keys = signature.Keys

// SignatureStatus is the result of a check. Every status except SignatureGood is a reason not to deploy.
type SignatureStatus = signature.Status

const (
	// SignatureUnchecked means that no check was requested.
	SignatureUnchecked = signature.Unchecked
	// SignatureGood means: signed by a key that is trusted, valid and not revoked.
	SignatureGood = signature.Good
	// SignatureMissing means that the commit is not signed.
	SignatureMissing = signature.Missing
	// SignerUnknown means: signed by a key that is not among the trusted ones.
	SignerUnknown = signature.SignerUnknown
	// SignerExpired means that the key, or its entry, or the signature is not valid now.
	SignerExpired = signature.SignerExpired
	// SignerRevoked means that the key was revoked.
	SignerRevoked = signature.SignerRevoked
	// SignatureBad means that the signature is damaged, of an unknown kind, or made for something else than this commit.
	SignatureBad = signature.Bad
	// SignatureUnread means that not every signature could be checked.
	SignatureUnread = signature.Unread
)

// Signature is the result of the check of a result's commits. It describes the newest commit without a good signature,
// or else the one that was read.
type Signature struct {
	Status SignatureStatus
	Commit string
	// Signer is an allowed signer's principals, or the name in a PGP key.
	Signer string
	// Key is the fingerprint: of an SSH key "SHA256:…", of a PGP key 40 or 64 hexadecimal digits.
	Key string
	// Detail says more, in words.
	Detail string
}
