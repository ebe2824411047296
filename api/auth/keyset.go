package auth

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"time"

	jose "github.com/go-jose/go-jose/v4"
)

// The least time between two requests for the issuer's keys, the time for which a key that the issuer has revoked may
// still be accepted, and the greatest size of the answer, bytes.
const (
	issuerPause = 2 * time.Second
	keysKept    = 5 * time.Minute
	maxKeySet   = 1 << 20
)

var (
	errNotSigned  = errors.New("its signature is not right")
	errUnknownKey = errors.New("it is signed with a key that the issuer does not show")
	errNoKeys     = fmt.Errorf("the issuer's keys cannot be fetched; the node's log messages say why (%w)", ErrIssuerUnavailable)
)

// keySet has an issuer's keys. The key set of the library is not used for two reasons: it asks the issuer for each
// unknown key, so that strangers could cause any number of requests, and it never forgets a key.
type keySet struct {
	// The keys come from file if it is set, and else from url.
	url, file  string
	client     *http.Client
	algorithms []jose.SignatureAlgorithm
	now        func() time.Time
	log        *slog.Logger

	mu sync.Mutex
	// fetched is the time at which keys was fetched. asked is the time of the last request, successful or not.
	keys           []jose.JSONWebKey
	fetched, asked time.Time
	failed         bool
}

// failing reports whether the issuer did not answer when it was asked last.
func (k *keySet) failing() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.failed
}

// VerifySignature returns the payload of a token that one of the keys signed. It implements oidc.KeySet.
func (k *keySet) VerifySignature(ctx context.Context, token string) ([]byte, error) {
	parsed, err := jose.ParseSignedCompact(token, k.algorithms)
	if err != nil || len(parsed.Signatures) != 1 {
		return nil, errNotSigned
	}
	candidates := k.find(ctx, parsed.Signatures[0].Header.KeyID)
	for _, key := range candidates {
		if payload, err := parsed.Verify(key); err == nil {
			return payload, nil
		}
	}
	switch {
	case len(candidates) == 0 && k.failing():
		return nil, errNoKeys
	case len(candidates) == 0:
		return nil, errUnknownKey
	}
	return nil, errNotSigned
}

// find returns the keys with an id; all of them if the token names none.
func (k *keySet) find(ctx context.Context, id string) []jose.JSONWebKey {
	k.mu.Lock()
	defer k.mu.Unlock()
	found := k.named(id)
	now := k.now()
	if (len(found) == 0 || now.Sub(k.fetched) >= keysKept) && now.Sub(k.asked) >= issuerPause {
		k.asked = now
		keys, err := k.fetch(context.WithoutCancel(ctx)) // for all callers, also if this one leaves
		k.failed = err != nil
		if k.failed {
			k.log.WarnContext(ctx, "the OIDC issuer's keys cannot be fetched", "url", cmp.Or(k.file, k.url), "error", err)
			return found
		}
		k.keys = keys
		k.fetched = now
		found = k.named(id)
	}
	return found
}

func (k *keySet) named(id string) []jose.JSONWebKey {
	if id == "" {
		return k.keys
	}
	var found []jose.JSONWebKey
	for _, key := range k.keys {
		if key.KeyID == id {
			found = append(found, key)
		}
	}
	return found
}

// fetch returns the issuer's current keys.
func (k *keySet) fetch(ctx context.Context) ([]jose.JSONWebKey, error) {
	if k.file != "" {
		return k.readFile()
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, k.url, nil)
	if err != nil {
		return nil, err
	}
	response, err := k.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the issuer answers %s", response.Status)
	}
	return k.decode(response.Body)
}

func (k *keySet) readFile() ([]jose.JSONWebKey, error) {
	file, err := os.Open(k.file)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read
	keys, err := k.decode(file)
	if err != nil {
		return nil, fmt.Errorf("%s is not a JSON Web Key Set with public keys: %w", k.file, err)
	}
	return keys, nil
}

// decode reads a JSON Web Key Set. It ignores symmetric and private keys, and keys that it does not understand, such as
// those of a new kind (RFC 7517, section 5).
func (k *keySet) decode(from io.Reader) ([]jose.JSONWebKey, error) {
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.NewDecoder(io.LimitReader(from, maxKeySet)).Decode(&set); err != nil {
		return nil, err
	}
	var usable []jose.JSONWebKey
	for _, encoded := range set.Keys {
		var key jose.JSONWebKey
		if err := key.UnmarshalJSON(encoded); err != nil {
			k.log.Debug("a key of the OIDC issuer is not understood and is left out", "error", err)
			continue
		}
		if key.Valid() && key.IsPublic() && key.Use != "enc" {
			usable = append(usable, key)
		}
	}
	if len(usable) == 0 {
		return nil, fmt.Errorf("none of its %d keys can be used", len(set.Keys))
	}
	return usable, nil
}
