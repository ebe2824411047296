package auth

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/login"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
)

func TestCachedReaderEndsWhenItsTokenExpires(t *testing.T) {
	r := newRig(t)
	if _, err := r.IdentifyReader(t.Context(), r.token, true); err != nil {
		t.Fatal(err)
	}
	other, err := NewToken()
	if err != nil {
		t.Fatal(err)
	}
	for _, token := range []string{other, r.token[:len(r.token)-1], r.token + "x"} {
		if identity, err := r.IdentifyReader(t.Context(), token, true); err == nil && identity.Reads("production", "water") {
			t.Errorf("another token is taken for the cached one: %+v", identity)
		}
	}
	expires := time.UnixMilli(r.knownReader(r.token).token.Expires)
	for _, r.now = range []time.Time{expires.Add(-time.Millisecond), expires} {
		if _, err := r.IdentifyReader(t.Context(), r.token, true); (err == nil) != r.now.Before(expires) {
			t.Errorf("%v before it expires: %v", expires.Sub(r.now), err)
		}
	}
}

// Two access tokens of one person may have different groups. A failure is cached for a shorter time than an answer.
func TestUserInfoIsCachedByToken(t *testing.T) {
	var calls atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
		call := calls.Add(1)
		if token == "refused" {
			w.WriteHeader(http.StatusForbidden)
		}
		fmt.Fprintf(w, `{"sub": "ada", "groups": "%s %d"}`, token, call)
	}))
	defer server.Close()
	const maxAge = 2 * issuerPause
	now := time.Unix(0, 0)
	o := &OIDC{
		config: OIDCConfig{IdentityClaim: "sub", GroupsClaim: "groups", Now: func() time.Time { return now }, Logger: slog.New(slog.DiscardHandler)},
		client: server.Client(), about: login.Document{UserInfo: server.URL}, userInfo: lru.New[[sha256.Size]byte, cachedUserInfo](userInfoEntries, userInfoBytes),
	}
	for _, step := range []struct {
		at            time.Duration
		token, groups string
		calls         int64
	}{
		{0, "one", "one 1", 1}, {0, "two", "two 2", 2}, {0, "refused", "", 3},
		{issuerPause - 1, "refused", "", 3}, {issuerPause, "refused", "", 4},
		{maxAge - 1, "one", "one 1", 4}, {maxAge - 1, "two", "two 2", 4}, {maxAge, "one", "one 5", 5},
	} {
		now = time.Unix(0, 0).Add(step.at)
		claims := claimSet{"sub": json.RawMessage(`"ada"`)}
		err := o.askUserInfo(t.Context(), claims, step.token, maxAge)
		if got := textClaim(claims["groups"]); got != step.groups || (err != nil) != (got == "") || calls.Load() != step.calls {
			t.Errorf("%+v: groups %q after %d calls: %v", step, got, calls.Load(), err)
		}
	}
}
