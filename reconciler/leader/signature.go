package leader

import (
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// verification returns the required signatures for an environment's commits.
func verification(settings *fsm.Settings, environment string) gitsync.Verification {
	es := settings.Environment(environment)
	if es == nil {
		return gitsync.Verification{}
	}
	return gitsync.Verification{Mode: gitsync.VerifyMode(es.Verification.Mode), EveryCommit: es.Verification.EveryCommit}
}

// unsigned returns a candidate without the required signature. Its record has the digest of its version (I12), but the
// hold is on the commit, because the same version in a signed commit may be deployed.
func unsigned(environment, branch string, b baseline, fetched *gitsync.Result) *Candidate {
	b.earlier = nil // the commit is recorded even if its version is active
	c := prepare(environment, branch, b, fetched)
	c.Code = "" // it is refused, so it need not wait for a format
	c.Unsigned = true
	c.Encoded = nil
	c.ReasonCode = "signature_" + string(fetched.Signature.Status)
	c.Problems = append([]string{signatureProblem(fetched.Signature)}, c.Problems...)
	return c
}

// signatureProblem says in one line what is wrong with a commit's signature.
func signatureProblem(s gitsync.Signature) string {
	words := map[gitsync.SignatureStatus]string{
		gitsync.SignatureMissing: "is not signed",
		gitsync.SignerUnknown:    "is signed by nobody who is trusted",
		gitsync.SignerExpired:    "is signed by somebody who may not sign at this time",
		gitsync.SignerRevoked:    "is signed with a key that was revoked",
		gitsync.SignatureBad:     "has a bad signature",
		gitsync.SignatureUnread:  "cannot be verified",
	}[s.Status]
	if words == "" {
		words = "was not verified"
	}
	text := "commit " + s.Commit + " " + words
	if who := strings.TrimSpace(s.Signer + " " + s.Key); who != "" {
		text += " (" + who + ")"
	}
	if s.Detail != "" {
		text += ": " + s.Detail
	}
	return text
}

// signatureValue converts a signature for the record. It returns nil if signatures are not checked.
func signatureValue(s gitsync.Signature) *pb.SignatureValue {
	if s.Status == gitsync.SignatureUnchecked {
		return nil
	}
	return &pb.SignatureValue{Status: string(s.Status), Commit: s.Commit, Signer: s.Signer, Key: s.Key, Detail: s.Detail}
}
