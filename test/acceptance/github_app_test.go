//go:build unix

package acceptance

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// The script of the manual's recipe signs a JWT as GitHub requires it, and keeps the old token if it gets no new one.
func TestGitHubAppTokenIsRenewed(t *testing.T) {
	t.Parallel()
	if !tools(t) {
		return
	}
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	keyFile := filepath.Join(t.TempDir(), "app.pem")
	tokenFile := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}), 0o600); err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /app/installations/7/access_tokens", func(w http.ResponseWriter, r *http.Request) {
		var claims jwt.Claims
		signed, err := jwt.ParseSigned(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "), []jose.SignatureAlgorithm{jose.RS256})
		if err == nil {
			err = signed.Claims(&key.PublicKey, &claims)
		}
		if err != nil || claims.Validate(jwt.Expected{Issuer: "Iv1.app"}) != nil || time.Until(claims.Expiry.Time()) > 10*time.Minute {
			t.Errorf("claims %+v: %v", claims, err)
		}
		fmt.Fprint(w, `{"token": "ghs_issued"}`)
	})
	mux.HandleFunc("POST /app/installations/8/access_tokens", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{}`) })
	github := httptest.NewServer(mux)
	defer github.Close()
	for _, installation := range []string{"7", "8", "9"} {
		command := exec.CommandContext(t.Context(), filepath.Join(pages.Root(t), "deploy/github-app-token.sh"), "Iv1.app", installation, keyFile, tokenFile)
		command.Env = append(os.Environ(), "GITHUB_API_URL="+github.URL)
		out, err := command.CombinedOutput()
		token, _ := os.ReadFile(tokenFile)
		if (err == nil) != (installation == "7") || string(token) != "ghs_issued" {
			t.Errorf("installation %s: token %q, %v\n%s", installation, token, err, out)
		}
	}
	if info, err := os.Stat(tokenFile); err != nil || info.Mode().Perm() != 0o640 {
		t.Errorf("the token's file: %v, %v", info, err)
	}
}
