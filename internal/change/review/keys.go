package review

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
)

// These are the prefixes of the keys that name a cause. The other reasons have their code as their key.
const (
	heldPrefix      = "held:"
	correctedPrefix = "corrected:"
	revertedPrefix  = "reverted:"
	replacedPrefix  = "replaced:"
	untestedPrefix  = "untested:"
)

// failedSuffix ends the key of a test that has failed.
const failedSuffix = ":failed"

// These are the prefixes of the keys in a review's context.
const (
	policyPrefix = "policy:"
	changePrefix = "change:"
	layerPrefix  = "layer:"
)

const (
	// keyDigits is the length of a digest in a key.
	keyDigits = 16
	// maxContextKeys limits the keys of one kind in a review's context.
	maxContextKeys = 100
	// RiskDigestSize is the number of bytes that fsm.Deployment.Risks has for each risky change.
	RiskDigestSize = 8
)

func shortDigest(values ...any) string { return planning.Digest(values...)[:keyDigits] }

// planKeys returns the keys of a deployment's policies, and of its risky changes (I5).
func planKeys(d *fsm.Deployment) (keys []string) {
	for _, p := range d.Policies() {
		keys = append(keys, policyPrefix+shortDigest(p.Digest()))
	}
	var risks []string
	for digest := range slices.Chunk(d.Risks, RiskDigestSize) {
		risks = append(risks, hex.EncodeToString(digest))
	}
	return append(keys, contextKeys(changePrefix, risks)...)
}

// contextKeys returns a key for each digest. If there are too many, one key stands for exactly that set. An approval then
// covers no other set, not even a smaller one.
func contextKeys(prefix string, digests []string) (keys []string) {
	digests = slices.Compact(slices.Sorted(slices.Values(digests)))
	if len(digests) > maxContextKeys {
		digests = []string{shortDigest(digests)}
	}
	for _, digest := range digests {
		keys = append(keys, prefix+digest)
	}
	return keys
}

// Revert returns the reason which says that the head has one of a deployment's layers as it is served. review may be nil.
func Revert(review *fsm.Review) (reason fsm.Reason, found bool) {
	return withPrefix(review, revertedPrefix)
}

// Hold returns the first reason that names a refusal. review may be nil.
func Hold(review *fsm.Review) (reason fsm.Reason, found bool) { return withPrefix(review, heldPrefix) }

// NamesRefusalOf reports whether a review has a reason because somebody refused another deployment.
func NamesRefusalOf(review *fsm.Review, deploymentID string) bool {
	_, found := withPrefix(review, heldPrefix+deploymentID+".")
	return found
}

func withPrefix(review *fsm.Review, prefix string) (reason fsm.Reason, found bool) {
	for _, reason := range cmp.Or(review, &fsm.Review{}).Reasons {
		if strings.HasPrefix(reason.Key, prefix) {
			return reason, true
		}
	}
	return fsm.Reason{}, false
}
