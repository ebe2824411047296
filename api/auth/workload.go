package auth

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/internal/network/login"
)

// workloadPrefix begins the name of every job. The rest comes from the settings, so that no claim can make a job a person.
const workloadPrefix = "workload:"

// Workload gives roles to the jobs that prove themselves with a token of their platform, such as GitHub Actions.
type Workload struct {
	Name string
	// Issuer verifies the signature, the audience and the times.
	Issuer *OIDC
	// Claims all have to match; there is at least one. In a value, * stands for any text. In a name, / leads into an object.
	Claims map[string]string
	Roles  Grants
}

// mismatch returns the first claim that does not match, or "".
func (w *Workload) mismatch(all claimSet) string {
	for _, name := range slices.Sorted(maps.Keys(w.Claims)) {
		if !slices.ContainsFunc(claimValues(all, name), func(value string) bool { return matchGlob(w.Claims[name], value) }) {
			return name
		}
	}
	return ""
}

// claimValues returns a text, the texts of a list, or a number or boolean as it is written.
func claimValues(all claimSet, name string) []string {
	raw, found := all[name]
	if outer, inner, nested := strings.Cut(name, "/"); !found && nested {
		var object claimSet
		_ = json.Unmarshal(all[outer], &object) // a value of another type has no members
		return claimValues(object, inner)
	}
	if len(raw) > 0 && strings.IndexByte("tf-0123456789", raw[0]) >= 0 {
		return []string{string(raw)}
	}
	return textsClaim(raw)
}

// matchGlob reports whether a whole text matches a pattern in which only * has a meaning.
func matchGlob(pattern, text string) bool {
	parts := strings.Split(pattern, "*")
	if len(parts) == 1 {
		return text == pattern
	}
	text, found := strings.CutPrefix(text, parts[0])
	for i := 1; found && i < len(parts)-1; i++ {
		_, text, found = strings.Cut(text, parts[i])
	}
	return found && strings.HasSuffix(text, parts[len(parts)-1])
}

// byWorkload identifies a job. isJob is false for a token that has to be checked as a person's.
func (a *Authenticator) byWorkload(ctx context.Context, token string, to *admin.Identity) (isJob bool, err error) {
	roles := a.roles.Load()
	if len(roles.Workloads) == 0 {
		return false, nil
	}
	// They only choose the entries until an entry's issuer has verified the token.
	claims := login.UnverifiedClaims(token)
	refusal := fmt.Errorf("%w: it is for another audience (claim aud) than those in Auth.Workloads", ErrJWT)
	var matched []string
	for _, w := range roles.Workloads {
		if w.Issuer.config.Issuer != textClaim(claims["iss"]) {
			continue
		}
		// GitLab can be the issuer of people too, and a job chooses its audience freely.
		isJob = isJob || claims["job_id"] != nil || claims["run_id"] != nil || claims["kubernetes.io"] != nil
		if !w.Issuer.forUs(textsClaim(claims["aud"])) {
			continue
		}
		isJob = true
		_, err := w.Issuer.verify(ctx, token)
		if errors.Is(err, ErrIssuerUnavailable) && w.Issuer.config.KeysFile == "" {
			return true, fmt.Errorf("%w; if the issuer refuses anonymous requests, set Auth.Workloads.%s.KeysFile", err, w.Name)
		}
		if err != nil {
			return true, err
		}
		if name := w.mismatch(claims); name != "" {
			refusal = fmt.Errorf("%w: no entry of Auth.Workloads matches this job: its claim %s is %.200q", ErrJWT, name, strings.Join(claimValues(claims, name), ", "))
			continue
		}
		matched = append(matched, w.Name)
	}
	if len(matched) == 0 {
		return isJob, refusal
	}
	to.Name = workloadPrefix + slices.Min(matched)
	to.Authentication = ByWorkload
	to.Groups = matched
	to.Roles = roles.ofWorkloads(matched)
	return true, nil
}
