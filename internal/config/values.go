package config

import (
	"net/url"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/syntax/duration"
)

// Value is one key with the value that the program uses. Secrets are redacted.
type Value struct {
	Key string `json:"key"`
	// Value is "[redacted]" for a secret that is set and "" for one that is not.
	Value any `json:"value"`
	// Source says where the value came from. It is "default" if nothing set it.
	Source string `json:"source"`
}

// Values returns every key that has a value, in the order of the sections.
// Secrets are redacted, and addresses contain no user and password.
func (c *Config) Values() []Value {
	values := make([]Value, 0, len(c.values))
	for _, held := range c.values {
		value := held.look()
		if value == nil {
			continue
		}
		source := c.sources[strings.ToLower(held.key)]
		if source == "" {
			source = "default"
		}
		values = append(values, Value{Key: held.key, Value: presentable(value), Source: source})
	}
	return values
}

// Secrets returns the expanded values of all secrets, so that they can be
// removed from other texts. It leaves out secrets that cannot be expanded,
// because the node cannot use them either.
func (c *Config) Secrets() []string {
	var texts []string
	for _, held := range c.values {
		secret, ok := held.look().(Secret)
		if !ok || secret == "" {
			continue
		}
		if !strings.Contains(secret.Reveal(), "${") {
			texts = append(texts, secret.Reveal())
		} else if text, err := secret.Expand(); err == nil && text != "" {
			texts = append(texts, text)
		}
	}
	return texts
}

func presentable(value any) any {
	switch v := value.(type) {
	case Secret:
		return v.String()
	case time.Duration:
		return duration.Format(v)
	case string:
		return withoutLogin(v)
	}
	return value
}

// withoutLogin removes the user and the password from an address.
func withoutLogin(text string) string {
	scheme, rest, found := strings.Cut(text, "://")
	if !found || !strings.Contains(rest, "@") {
		return text
	}
	address, err := url.Parse(text)
	if err != nil {
		return scheme + "://" + redacted
	}
	if address.User != nil {
		address.User = url.User("redacted")
	}
	address.RawQuery = ""
	address.Fragment = ""
	return address.String()
}
