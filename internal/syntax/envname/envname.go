// Package envname interprets the conventional names of environments.
package envname

import "strings"

// Canonical returns production for prod, staging for stage and development for dev. These six names are case-insensitive,
// and any other is returned unchanged. Default policies depend on the result, so it can change only with a new format.
func Canonical(environment string) string {
	switch strings.ToLower(environment) {
	case "production", "prod":
		return "production"
	case "staging", "stage":
		return "staging"
	case "development", "dev":
		return "development"
	}
	return environment
}

// IsProduction reports whether an environment is production by its name.
func IsProduction(environment string) bool { return Canonical(environment) == "production" }

// IsPreview reports whether an environment is development or staging by its name. Any other may be production.
func IsPreview(environment string) bool {
	name := Canonical(environment)
	return name == "development" || name == "staging"
}
