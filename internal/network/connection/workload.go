package connection

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"
)

// The variables with which a job uses the token of its platform. Such tokens last for minutes, so they are fetched again.
const (
	envTokenFile      = "HONUA_TOKEN_FILE" //nolint:gosec // a name, not a credential
	envGitHubAudience = "HONUA_GITHUB_AUDIENCE"
)

const (
	gitHubTokenAge = time.Minute
	gitHubTimeout  = 10 * time.Second
	maxGitHubBytes = 1 << 20
)

// workloadToken returns the source of a job's own token, or nil if the variables name none.
func workloadToken(env func(string) string) func(context.Context) (string, error) {
	if path := env(envTokenFile); path != "" {
		return func(context.Context) (string, error) {
			token, err := os.ReadFile(path)
			if err != nil {
				return "", fmt.Errorf("%s: %w", envTokenFile, err)
			}
			return strings.TrimSpace(string(token)), nil
		}
	}
	if env(envGitHubAudience) == "" {
		return nil
	}
	var (
		mu      sync.Mutex
		token   string
		fetched time.Time
	)
	return func(ctx context.Context) (string, error) {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(fetched) >= gitHubTokenAge {
			fresh, err := fetchGitHubToken(ctx, env)
			if err != nil {
				return "", fmt.Errorf("%s: %w", envGitHubAudience, err)
			}
			token = fresh
			fetched = time.Now()
		}
		return token, nil
	}
}

// fetchGitHubToken asks GitHub Actions for the ID token of the running job.
func fetchGitHubToken(ctx context.Context, env func(string) string) (string, error) {
	address := env("ACTIONS_ID_TOKEN_REQUEST_URL")
	if address == "" {
		return "", errors.New("GitHub gives this job no token: it needs the permission id-token: write")
	}
	ctx, cancel := context.WithTimeout(ctx, gitHubTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return "", err
	}
	query := request.URL.Query()
	query.Set("audience", env(envGitHubAudience))
	request.URL.RawQuery = query.Encode()
	request.Header.Set("Authorization", "Bearer "+env("ACTIONS_ID_TOKEN_REQUEST_TOKEN"))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	var answer struct {
		Value string `json:"value"`
	}
	if json.NewDecoder(io.LimitReader(response.Body, maxGitHubBytes)).Decode(&answer) != nil || answer.Value == "" {
		return "", fmt.Errorf("GitHub answers %s, and no token", response.Status)
	}
	return answer.Value, nil
}
