package admin

import (
	"bytes"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"github.com/tailscale/hujson"
	"go.yaml.in/yaml/v3"

	"github.com/honua-io/honua-gitops/internal/serving/postgis"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// People who may read plans may not be allowed to read the repository. So secrets are removed from what they see of it.
// Values are decoded first, because quotes and escapes decide where a secret ends.

const redacted = "***"

const secretWords = `pass[ _-]?word|passwd|pwd|psw|secret|token|api[_-]?key|accesskey|accountkey|privatekey` //nolint:gosec // names, not values

var (
	// secretName is the name of a value that is a secret as a whole.
	secretName = lazyregexp.New(`(?i)` + secretWords)
	// connectionWithSecret is a value that may be a connection string or a URL with a secret in it.
	connectionWithSecret = lazyregexp.New(`(?is)(?:` + secretWords + `)\s*=|://[^/]*:.*@|^\s*postgres(?:ql)?://`)
	// secretInLine is what precedes a secret in text without a known syntax, and the rest of the line.
	secretInLine = lazyregexp.New(`(?i)((?:` + secretWords + `)[\w-]*["']?[ \t]*[:=]\s*).+|(://[^\s/:]*:).*@.*`)
	// placeholder is a value that only says where the secret is.
	placeholder = lazyregexp.New(`^\$\{(\w+|file:[^}]+)\}$`)
)

// maxValue limits a value that is shown, in runes.
const maxValue = 500

// publicValue returns a value of a plan without secrets. The value is plain text or JSON.
func publicValue(name, value string) string {
	if json.Valid([]byte(value)) {
		value = string(redactJSON(name, []byte(value)))
	} else {
		value = redactValue(secretName().MatchString(name), value)
	}
	return excerpt.Runes(value, maxValue)
}

// redactValue redacts a decoded value. secret means that its name calls it one.
func redactValue(secret bool, value string) string {
	switch {
	case value == "" || placeholder().MatchString(value):
		return value
	case secret:
		return redacted
	case connectionWithSecret().MatchString(value):
		return postgis.Redact(value)
	}
	return value
}

// redactFile returns the text of a file without secrets.
func redactFile(name string, text []byte) []byte {
	text = charset.DecodeUnchecked(text)
	switch strings.ToLower(path.Ext(name)) {
	case ".json":
		return redactJSON("", text)
	case ".yaml", ".yml":
		return redactYAML(text)
	}
	return redactLines(text)
}

func redactLines(text []byte) []byte {
	return secretInLine().ReplaceAll(text, []byte("${1}${2}"+redacted))
}

// maxJSONContainers bounds the recursion of the parser, which has no limit of its own.
const maxJSONContainers = 100_000

// redactJSON redacts the JSON of a value with a name. Layout and comments stay.
func redactJSON(name string, text []byte) []byte {
	if bytes.Count(text, []byte("["))+bytes.Count(text, []byte("{")) > maxJSONContainers {
		return redactLines(text)
	}
	root, err := hujson.Parse(slices.Concat(text, []byte("\n"))) // a comment must end with one
	if err != nil {
		return redactLines(text)
	}
	redactJSONValue(&root, secretName().MatchString(name))
	return bytes.TrimSuffix(root.Pack(), []byte("\n"))
}

func redactJSONValue(v *hujson.Value, secret bool) {
	v.BeforeExtra = redactLines(v.BeforeExtra)
	v.AfterExtra = redactLines(v.AfterExtra)
	switch value := v.Value.(type) {
	case *hujson.Object:
		value.AfterExtra = redactLines(value.AfterExtra)
		for i := range value.Members {
			member := &value.Members[i]
			redactJSONValue(&member.Value, secret || secretName().MatchString(member.Name.Value.(hujson.Literal).String()))
			redactJSONValue(&member.Name, false)
		}
	case *hujson.Array:
		value.AfterExtra = redactLines(value.AfterExtra)
		for i := range value.Elements {
			redactJSONValue(&value.Elements[i], secret)
		}
	case hujson.Literal:
		if shown := redactValue(secret, value.String()); shown != value.String() {
			v.Value = hujson.String(shown)
		}
	}
}

// redactYAML redacts a YAML document. One with a secret is written anew, because the parser does not tell where values end.
func redactYAML(text []byte) []byte {
	var root yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	if decoder.Decode(&root) != nil || decoder.Decode(new(yaml.Node)) == nil {
		return redactLines(text)
	}
	if !redactYAMLNode(&root, false) {
		return text
	}
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	if encoder.Encode(&root) != nil || encoder.Close() != nil {
		return []byte(redacted + "\n")
	}
	return out.Bytes()
}

func redactYAMLNode(n *yaml.Node, secret bool) (changed bool) {
	for _, comment := range []*string{&n.HeadComment, &n.LineComment, &n.FootComment} {
		shown := string(redactLines([]byte(*comment)))
		changed = changed || shown != *comment
		*comment = shown
	}
	if n.Kind == yaml.AliasNode && n.Alias.Kind == yaml.ScalarNode {
		n = n.Alias
	}
	if shown := redactValue(secret, n.Value); n.Kind == yaml.ScalarNode && shown != n.Value {
		n.SetString(shown)
		return true
	}
	for i, child := range n.Content {
		inner := secret
		if n.Kind == yaml.MappingNode {
			inner = i%2 == 1 && (secret || secretName().MatchString(n.Content[i-1].Value))
		}
		changed = redactYAMLNode(child, inner) || changed
	}
	return changed
}
