package authtest

import (
	"crypto/rand"
	"net/http"
	"net/url"
)

// CLIClientID is the public client of the command line.
const CLIClientID = "honua-cli"

// Withhold makes the issuer give these claims only at UserInfo, which answers with info. With nil it fails.
func (i *Issuer) Withhold(info map[string]any, claims ...string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.info = info
	i.withheld = claims
}

func (i *Issuer) userInfo(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	defer i.mu.Unlock()
	switch {
	case r.Header.Get("Authorization") != "Bearer "+i.access:
		w.WriteHeader(http.StatusUnauthorized)
	case i.info == nil:
		w.WriteHeader(http.StatusServiceUnavailable)
	default:
		i.answer(w, http.StatusOK, i.info)
	}
}

// device begins the device flow (RFC 8628). The user agrees by opening the page that it names.
func (i *Issuer) device(w http.ResponseWriter, _ *http.Request) {
	code := rand.Text()
	i.answer(w, http.StatusOK, map[string]any{
		"device_code": code, "user_code": code[:8], "expires_in": 600, "interval": 1,
		"verification_uri": i.server.URL + "/activate", "verification_uri_complete": i.server.URL + "/activate?code=" + code,
	})
}

func (i *Issuer) activate(_ http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.codes[r.URL.Query().Get("code")] = url.Values{}
}
