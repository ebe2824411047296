package protocol

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
	"github.com/honua-io/honua-gitops/gitsync/internal/untrusted"
)

const (
	// maxWait caps a server's Retry-After.
	maxWait = time.Hour
	// maxServerMessage limits how much of a server's message is repeated.
	maxServerMessage = 300
)

// checkStatus returns an error unless the response has the expected status and content type.
func checkStatus(response *http.Response, contentType string, login Login) error {
	code := response.StatusCode
	status := fmt.Sprintf("HTTP status %d", code)
	if code != http.StatusOK {
		status += errorText(response, login)
	}
	busy := code == http.StatusTooManyRequests || code == http.StatusServiceUnavailable || code == http.StatusForbidden
	if until := retryAfter(response.Header, time.Now()); busy && !until.IsZero() {
		return &failure.WaitError{Until: until, Text: fmt.Sprintf("%v: %s; it limits requests, so the next attempt is at %s",
			failure.ErrUnavailable, status, until.UTC().Format(time.RFC3339))}
	}
	switch {
	case code == http.StatusUnauthorized || code == http.StatusForbidden:
		return fmt.Errorf("%w: %s%s", failure.ErrAuth, status, userHint(login))
	case code == http.StatusNotFound || code == http.StatusGone:
		return fmt.Errorf("%w: %s: no such repository, or no access to it", failure.ErrUnavailable, status)
	case code >= 300 && code < 400:
		return fmt.Errorf("%w: %s", failure.ErrRedirect, status)
	case code != http.StatusOK:
		return fmt.Errorf("%w: %s", failure.ErrUnavailable, status)
	}
	got, _, _ := strings.Cut(response.Header.Get("Content-Type"), ";")
	if got != contentType {
		return fmt.Errorf("%w: content type %q is not that of a Git server", failure.ErrGarbage, untrusted.Printable(got))
	}
	return nil
}

// errorText returns the server's message about a refusal, as git shows it. Many hosts name the remedy there.
func errorText(response *http.Response, login Login) string {
	if !strings.HasPrefix(response.Header.Get("Content-Type"), "text/plain") {
		return ""
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, maxServerMessage))
	text := strings.Join(strings.Fields(untrusted.Clean(string(body), maxServerMessage)), " ")
	if err != nil || text == "" || text == http.StatusText(response.StatusCode) {
		return ""
	}
	if login.Password != "" {
		text = strings.ReplaceAll(text, login.Password, Redacted)
	}
	return " (" + text + ")"
}

// userHint names the user that was sent, if the operator did not choose one.
func userHint(login Login) string {
	if login.Password == "" || !login.guessed {
		return ""
	}
	return fmt.Sprintf("; the password was sent for the user %q: if the host wants another one with this kind of token, set GitOps.Credentials.Username", login.Username)
}

// retryAfter returns the time before which the server must not be called again, or zero. Retry-After is described in RFC
// 9110, section 10.2.3. GitHub may instead name the time at which a limit that was reached is reset
// (https://docs.github.com/rest/using-the-rest-api/rate-limits-for-the-rest-api). GitLab does the same, without "X-" in
// the names of the headers.
func retryAfter(header http.Header, now time.Time) time.Time {
	var until time.Time
	after := header.Get("Retry-After")
	if seconds, err := strconv.ParseInt(after, 10, 32); err == nil && seconds >= 0 {
		until = now.Add(time.Duration(seconds) * time.Second)
	} else if at, err := http.ParseTime(after); err == nil {
		until = at
	}
	for _, prefix := range []string{"X-RateLimit-", "RateLimit-"} {
		reset, err := strconv.ParseInt(header.Get(prefix+"Reset"), 10, 64)
		if until.IsZero() && err == nil && header.Get(prefix+"Remaining") == "0" {
			until = time.Unix(reset, 0)
		}
	}
	if until.Before(now) {
		return time.Time{}
	}
	if latest := now.Add(maxWait); until.After(latest) {
		return latest
	}
	return until
}
