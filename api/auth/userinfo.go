package auth

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/login"
)

// claimSet has the claims of a token by name.
type claimSet = map[string]json.RawMessage

var errUserInfo = errors.New("the issuer's UserInfo endpoint does not say who it is")

// The limits of the cache of UserInfo, which spares the issuer a request for each call of a command line.
const (
	userInfoEntries = 1024
	userInfoBytes   = 8 << 20
)

// cachedUserInfo is an answer of UserInfo, or the reason why there was none.
type cachedUserInfo struct {
	claims  claimSet
	err     error
	fetched time.Time
}

// lacksGroups reports whether an ID token says nothing of groups, not even that there are too many.
func (o *OIDC) lacksGroups(all claimSet) bool {
	return all[o.config.GroupsClaim] == nil && !o.groupsOmitted(all)
}

// complete adds the name and the groups from UserInfo to the claims of an ID token that lacks them (OpenID Connect Core,
// section 5.4). What the token says stays.
func (o *OIDC) complete(all, info claimSet) error {
	if subject := textClaim(all["sub"]); subject == "" || textClaim(info["sub"]) != subject {
		return fmt.Errorf("%w: it describes somebody else", errUserInfo)
	}
	if all[o.config.IdentityClaim] == nil {
		all[o.config.IdentityClaim] = info[o.config.IdentityClaim]
		if !emailVerified(info) {
			all["email_verified"] = json.RawMessage("false")
		}
	}
	if o.lacksGroups(all) {
		all[o.config.GroupsClaim] = info[o.config.GroupsClaim]
	}
	return nil
}

// askUserInfo completes claims with an answer that is younger than maxAge, if the issuer has such an endpoint. After a
// failure it does not ask about the same token for issuerPause.
func (o *OIDC) askUserInfo(ctx context.Context, all claimSet, access string, maxAge time.Duration) error {
	if access == "" || !login.SecureURL(o.about.UserInfo) {
		return nil
	}
	key := sha256.Sum256([]byte(access))
	o.mu.Lock()
	info, known := o.userInfo.Get(key)
	o.mu.Unlock()
	if info.err != nil {
		maxAge = min(maxAge, issuerPause)
	}
	if !known || o.config.Now().Sub(info.fetched) >= maxAge {
		// A map requests many tiles at once. They share one request, which outlives a caller that leaves.
		shared, _, _ := o.askingUserInfo.Do(access, func() (any, error) {
			return o.refreshUserInfo(context.WithoutCancel(ctx), key, access), nil
		})
		info, _ = shared.(cachedUserInfo)
	}
	if info.err != nil {
		return info.err
	}
	return o.complete(all, info.claims)
}

// refreshUserInfo asks the issuer, and caches the outcome.
func (o *OIDC) refreshUserInfo(ctx context.Context, key [sha256.Size]byte, access string) cachedUserInfo {
	var info cachedUserInfo
	body, err := o.fetchUserInfo(ctx, access)
	if err == nil {
		err = json.Unmarshal(body, &info.claims)
	}
	if err != nil {
		o.config.Logger.WarnContext(ctx, "the OIDC issuer's UserInfo cannot be fetched", "error", err)
		info.err = errUserInfo
	}
	if errors.Is(err, ErrIssuerUnavailable) {
		info.err = fmt.Errorf("%w (%w)", errUserInfo, ErrIssuerUnavailable)
	}
	info.fetched = o.config.Now()
	o.mu.Lock()
	defer o.mu.Unlock()
	o.userInfo.Add(key, info, len(body))
	return info
}

func (o *OIDC) fetchUserInfo(ctx context.Context, access string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, o.about.UserInfo, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+access)
	answer, err := o.client.Do(request)
	if err != nil {
		return nil, fmt.Errorf("%w (%w)", err, ErrIssuerUnavailable)
	}
	defer answer.Body.Close()
	if answer.StatusCode >= http.StatusInternalServerError || answer.StatusCode == http.StatusTooManyRequests {
		return nil, fmt.Errorf("the issuer answers %s (%w)", answer.Status, ErrIssuerUnavailable)
	}
	if answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the issuer answers %s", answer.Status)
	}
	body, err := io.ReadAll(io.LimitReader(answer.Body, maxKeySet))
	if err != nil {
		return nil, fmt.Errorf("%w (%w)", err, ErrIssuerUnavailable)
	}
	if strings.HasPrefix(answer.Header.Get("Content-Type"), "application/jwt") {
		return o.keys.VerifySignature(ctx, strings.TrimSpace(string(body)))
	}
	return body, nil
}
