package auth

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"fmt"
	"strings"
)

// TokenPrefix begins every token of a cluster, so that people and scanners for
// leaked secrets recognise it.
const TokenPrefix = "honua_"

const tokenBytes = 32

// errToken says that a text is no token.
var errToken = errors.New("this is not a token of a Honua cluster")

var tokenEncoding = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

// NewToken makes a token of 256 random bits.
func NewToken() (string, error) {
	secret := make([]byte, tokenBytes)
	if _, err := rand.Read(secret); err != nil {
		return "", fmt.Errorf("making a token: %w", err)
	}
	return TokenPrefix + tokenEncoding.EncodeToString(secret), nil
}

// HashToken returns the hash by which the cluster knows a token. It fails with errToken if NewToken cannot have made
// the text. A plain hash is safe, because a random token of 256 bits cannot be guessed.
func HashToken(token string) ([sha256.Size]byte, error) {
	encoded, found := strings.CutPrefix(token, TokenPrefix)
	secret, err := tokenEncoding.DecodeString(encoded)
	// Encode the secret again and compare, because the decoder ignores the last bits and would accept several
	// spellings.
	if !found || err != nil || len(secret) != tokenBytes || tokenEncoding.EncodeToString(secret) != encoded {
		return [sha256.Size]byte{}, errToken
	}
	return sha256.Sum256([]byte(token)), nil
}
