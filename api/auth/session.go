package auth

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

// ErrSession is wrapped by errors about sessions that are over: the person has to sign in again.
var ErrSession = errors.New("the session has expired or was revoked: sign in again")

// errSessionKey means that none of the keys has sealed a session.
var errSessionKey = fmt.Errorf("%w (its key is not in use any more)", ErrSession)

// sessionPrefix begins every session, so that it is not taken for a token of another kind.
const sessionPrefix = "honuas_"

const (
	// workingDay is how long a session lasts at most.
	workingDay = 12 * time.Hour
	// checkedFor is how long the issuer's word that a person may sign in counts.
	checkedFor = 5 * time.Minute
	// renewalAge is the age from which a session is renewed, so that there is time for another attempt.
	renewalAge = 4 * time.Minute
)

// session is who has signed in with a browser. It is sealed in the browser's cookie, and no node keeps it.
type session struct {
	ID       string `json:"i"`
	Subject  string `json:"s"`
	Identity string `json:"n"`
	// Groups has only groups with a role here, because there can be thousands.
	Groups        []string `json:"g,omitempty"`
	GroupsOmitted bool     `json:"o,omitempty"`
	// GroupsFromUserInfo means that the ID token had none.
	GroupsFromUserInfo bool `json:"f,omitempty"`
	// GroupsUnavailable means that UserInfo was down when the groups were last requested.
	GroupsUnavailable bool `json:"d,omitempty"`
	// Refresh is the issuer's token that renews the session. Without one, the session lasts as long as the ID token.
	Refresh string `json:"r,omitempty"`
	// Checked is when the issuer last said that the person may sign in, and Until when the session ends for good, both in
	// Unix milliseconds.
	Checked int64 `json:"c"`
	Until   int64 `json:"u"`
}

// validUntil returns when the session expires or, if that is earlier, when its refresh token must be checked with the
// OIDC issuer again.
func (s *session) validUntil() time.Time {
	until := time.UnixMilli(s.Until)
	if checked := time.UnixMilli(s.Checked).Add(checkedFor); s.Refresh != "" && checked.Before(until) {
		return checked
	}
	return until
}

// seal encrypts a session with a key of the cluster.
func seal(key []byte, s *session) (string, error) {
	sealer, err := sealer(key)
	if err != nil {
		return "", err
	}
	plain, err := json.Marshal(s)
	if err != nil {
		return "", err
	}
	sealed := sealer.Seal(nil, nil, plain, []byte(sessionPrefix)) //nolint:gosec // the sealer makes a random nonce for each text
	return sessionPrefix + base64.RawURLEncoding.EncodeToString(sealed), nil
}

// unseal decrypts a session that one of the keys has sealed.
func unseal(keys [][]byte, token string) (*session, error) {
	sealed, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(token, sessionPrefix))
	if err != nil {
		return nil, fmt.Errorf("%w (it is damaged)", ErrSession)
	}
	for _, key := range keys {
		opener, err := sealer(key)
		if err != nil {
			return nil, err
		}
		plain, err := opener.Open(nil, nil, sealed, []byte(sessionPrefix))
		if err != nil {
			continue
		}
		var s session
		if err := json.Unmarshal(plain, &s); err != nil {
			return nil, fmt.Errorf("%w (it is damaged)", ErrSession)
		}
		return &s, nil
	}
	return nil, errSessionKey
}

// sealer returns AES-GCM with a random nonce in front of each text.
func sealer(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
