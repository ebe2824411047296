package login

import (
	"encoding/base64"
	"encoding/json"
	"strings"
)

// joinTokens returns a bearer token that has an access token beside the ID token, so that a node can ask UserInfo.
func joinTokens(id, access string) string {
	return id + "~" + base64.RawURLEncoding.EncodeToString([]byte(access))
}

// SplitTokens undoes joinTokens. Any other text is returned as the ID token.
func SplitTokens(bearer string) (id, access string) {
	id, encoded, _ := strings.Cut(bearer, "~")
	decoded, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil {
		return bearer, ""
	}
	return id, string(decoded)
}

// UnverifiedClaims returns what a JWT says, or nil. It proves nothing.
func UnverifiedClaims(token string) (claims map[string]json.RawMessage) {
	_, rest, _ := strings.Cut(token, ".")
	encoded, _, _ := strings.Cut(rest, ".")
	payload, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || json.Unmarshal(payload, &claims) != nil {
		return nil
	}
	return claims
}
