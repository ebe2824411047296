package webhook

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// The reasons of a refusal. The sender sees nothing else.
var (
	errUnsigned  = errors.New("the delivery is not signed: set the same secret at the Git host and in GitOps.Webhook.Secret")
	errSignature = errors.New("the signature does not match the body: is the secret the same at the Git host and in GitOps.Webhook.Secret?")
	errStale     = errors.New("the delivery was signed more than five minutes away from this node's time")
	errProvider  = errors.New("the delivery is not from the kind of Git host that GitOps.Webhook.Provider names")
)

// tolerance is the largest difference between a signed time and this node's
// clock, as Standard Webhooks recommends.
const tolerance = 5 * time.Minute

// unverifiedDelivery is a webhook request whose signature has not been checked yet.
type unverifiedDelivery struct {
	header http.Header
	body   []byte
	now    time.Time
}

// single returns a header that may be there only once. If there are two, a
// proxy may have used the other one.
func (r unverifiedDelivery) single(name string) (value string, sent bool) {
	values := r.header.Values(name)
	switch len(values) {
	case 0:
		return "", false
	case 1:
		return values[0], true
	default:
		return "", true
	}
}

// hmacHeaders checks the first of several headers that was sent: hexadecimal
// HMAC-SHA256 of the raw body, with or without "sha256=" before it.
func hmacHeaders(names ...string) func(unverifiedDelivery, string) error {
	return func(r unverifiedDelivery, secret string) error {
		for _, name := range names {
			if signature, sent := r.single(name); sent {
				return checkHex(signature, secret, r.body)
			}
		}
		return errUnsigned
	}
}

func checkHex(signature, secret string, body []byte) error {
	given, err := hex.DecodeString(strings.TrimPrefix(signature, "sha256="))
	if err != nil || !hmac.Equal(given, sum([]byte(secret), body)) {
		return errSignature
	}
	return nil
}

func sum(key []byte, parts ...[]byte) []byte {
	mac := hmac.New(sha256.New, key)
	for _, part := range parts {
		mac.Write(part)
	}
	return mac.Sum(nil)
}

// checkGitlab checks the signature if there is one, or else the token.
func checkGitlab(r unverifiedDelivery, secret string) error {
	if _, signed := r.single("Webhook-Signature"); signed {
		return checkStandard(r, secret)
	}
	token, sent := r.single("X-Gitlab-Token")
	if !sent {
		return errUnsigned
	}
	// Compare hashes, which have the same length, so that the time does not reveal the length of the secret.
	given := sha256.Sum256([]byte(token))
	wanted := sha256.Sum256([]byte(secret))
	if subtle.ConstantTimeCompare(given[:], wanted[:]) != 1 {
		return errSignature
	}
	return nil
}

// checkGeneric checks the first of the usual headers that was sent.
func checkGeneric(r unverifiedDelivery, secret string) error {
	if _, signed := r.single("Webhook-Signature"); signed {
		return checkStandard(r, secret)
	}
	return hmacHeaders("X-Signature", "X-Signature-256", "X-Hub-Signature-256", "X-Hub-Signature")(r, secret)
}

// checkStandard checks a signature as https://www.standardwebhooks.com has it:
// HMAC-SHA256 over id, time and body in base64, any of several "v1,…".
func checkStandard(r unverifiedDelivery, secret string) error {
	id, _ := r.single("Webhook-Id")
	stamp, _ := r.single("Webhook-Timestamp")
	signatures, _ := r.single("Webhook-Signature")
	seconds, err := strconv.ParseInt(stamp, 10, 64)
	if err != nil || id == "" {
		return errSignature
	}
	good := false
	for _, key := range standardKeys(secret) {
		wanted := sum(key, []byte(id), []byte("."), []byte(stamp), []byte("."), r.body)
		for one := range strings.FieldsSeq(signatures) {
			version, encoded, _ := strings.Cut(one, ",")
			given, err := base64.StdEncoding.DecodeString(encoded)
			matches := version == "v1" && err == nil && hmac.Equal(given, wanted)
			good = good || matches
		}
	}
	if !good {
		return errSignature
	}
	if away := r.now.Sub(time.Unix(seconds, 0)).Abs(); away > tolerance {
		return errStale
	}
	return nil
}

// standardKeys returns the possible keys for a secret. In Standard Webhooks a secret is a key in base64, and its
// libraries accept it with and without "whsec_" before it (standard-webhooks, libraries/go/webhook.go). Without
// "whsec_", the text itself may also be the key, because people who write their own senders often sign with it.
func standardKeys(secret string) [][]byte {
	encoded, marked := strings.CutPrefix(secret, "whsec_")
	key, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(encoded, "="))
	switch {
	case err != nil || len(key) == 0:
		return [][]byte{[]byte(secret)}
	case marked:
		return [][]byte{key}
	}
	return [][]byte{key, []byte(secret)}
}
