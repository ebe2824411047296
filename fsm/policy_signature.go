package fsm

import (
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The modes of verification: whether the commits of an environment have to be signed.
const (
	VerificationWarn     = "warn"
	VerificationRequired = "required"
)

// SignatureGood is the status of commits that are signed as they have to be.
const SignatureGood = "good"

// Verification says which commits have to be signed. The zero value requires no signatures.
type Verification struct {
	// Mode is empty, warn or required.
	Mode string
	// EveryCommit means that all commits since the deployed one have to be signed, not only the newest.
	EveryCommit bool
}

// Required reports whether commits without a good signature are never deployed.
func (v Verification) Required() bool { return v.Mode == VerificationRequired }

// Signature is the result of the check of a deployment's commits. The zero
// value means that there was no check.
type Signature struct {
	// Status is good, or the reason why the signature is not good.
	Status string
	// Commit is the commit whose signature this is about.
	Commit string
	// Signer is the person who signed, and Key the fingerprint of the key.
	Signer string
	Key    string
	Detail string
}

func signatureOf(m *pb.SignatureValue) Signature {
	return Signature{Status: m.GetStatus(), Commit: m.GetCommit(), Signer: m.GetSigner(), Key: m.GetKey(), Detail: m.GetDetail()}
}

func verificationOf(m *pb.VerificationValue) Verification {
	v := Verification{Mode: m.GetMode(), EveryCommit: m.GetEveryCommit()}
	if v.Mode == "none" {
		v.Mode = ""
	}
	return v
}

// check refuses a mode that this build does not know, so that a wrong word does not switch the check off.
func (v Verification) check() error {
	switch v.Mode {
	case "", VerificationWarn, VerificationRequired:
		return nil
	default:
		return refuse(ClassInvalid, CodeBadVerification, "verification mode %q is not none, warn or required", v.Mode)
	}
}

// checkSignature refuses a deployment without a good signature if the settings require one. Only the present settings
// count, whatever the leader proposes.
func (c *change) checkSignature(environment string, s Signature) error {
	es := c.meta.Settings.Environment(environment)
	if es == nil || !es.Verification.Required() || s.Status == SignatureGood {
		return nil
	}
	found := s.Status
	if found == "" {
		found = "not checked"
	}
	return refuse(ClassPrecondition, CodeVerificationRequired, "environment %q takes signed commits only, and this one is %s", environment, found)
}

// refusedForSignature reports whether a reason code says that a commit is not signed as it has to be.
func refusedForSignature(reason string) bool { return strings.HasPrefix(reason, "signature_") }

// failUnsigned fails waiting deployments that the new settings would not accept.
func (c *change) failUnsigned(env *Environment) {
	for known := range c.waiting(env) {
		if c.checkSignature(env.Name, known.Signature) == nil {
			continue
		}
		d := *known
		if c.fail(env, &d, "verification_required", "the settings take signed commits only since they changed") != nil {
			continue // never reached, because a waiting deployment can fail
		}
	}
}
