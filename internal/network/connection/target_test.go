package connection

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestFlagsAndVariablesWinAndCredentialsStayInTheirContext(t *testing.T) {
	type variables = map[string]string
	file := filepath.Join(t.TempDir(), "contexts.json")
	const saved = "\ufeff" + `{"current": "a", "contexts": {"a": {"addresses": ["a1:7700", "a2:7700"], "token": "A"}, "b": {"addresses": ["b1:7700"], "token": "B"}}}`
	for name, test := range map[string]struct {
		content string
		flags   Options
		env     variables
		want    string
	}{
		"no contexts":                {"", Options{}, nil, "[127.0.0.1:7700] token= ignored="},
		"the current one":            {saved, Options{}, nil, "a[a1:7700 a2:7700] token=A ignored="},
		"a variable":                 {saved, Options{}, variables{EnvContext: "b"}, "b[b1:7700] token=B ignored="},
		"a flag before a variable":   {saved, Options{Context: "b"}, variables{EnvContext: "a"}, "b[b1:7700] token=B ignored="},
		"one of its nodes":           {saved, Options{Address: "a2"}, nil, "a[a2:7700] token=A ignored="},
		"one foreign node among two": {saved, Options{Address: "a1,b1"}, nil, "[a1:7700 b1:7700] token= ignored="},
		"named, with another port":   {saved, Options{Context: "a"}, variables{EnvAddress: "a1:1"}, "[a1:1] token= ignored=a"},
		"the caller's token":         {saved, Options{Context: "b"}, variables{EnvToken: "T"}, "b[b1:7700] token=T ignored="},
		"an unknown name":            {saved, Options{Context: "c"}, nil, "refused"},
		"a damaged file":             {"{", Options{}, nil, "refused"},
		"a damaged file, not needed": {"{", Options{Address: "c"}, nil, "[c:7700] token= ignored="},
	} {
		if err := os.WriteFile(file, []byte(test.content), 0o600); err != nil {
			t.Fatal(err)
		}
		target, err := Resolve(test.flags, func(name string) string { return cmp.Or(variables{EnvContextsFile: file}[name], test.env[name]) })
		if target.TokenSource != nil {
			target.Token, err = target.TokenSource(t.Context())
		}
		got := fmt.Sprintf("%s%v token=%s ignored=%s", target.Context, target.Addresses, target.Token, target.Ignored)
		if errors.Is(err, ErrConfig) {
			got = "refused"
		}
		if got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
		if _, err := target.At([]string{"elsewhere:7700"}); (err != nil) != (target.Token == "A" || target.Token == "B") {
			t.Errorf("%s, at another address: %v", name, err)
		}
	}
}
