package cli

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestYAMLKeepsEveryStringAString(t *testing.T) {
	const value = `{"z":["yes","1:30","12","null","Stra\u00c3\u009fe","\ud83d\ude8f","plain"],"on":true,"a":{"b":null,"c":1.5,"d":[],"e":{}}}`
	const want = `z:
  - "yes"
  - "1:30"
  - "12"
  - "null"
  - "StraÃ\x9Fe"
  - "\U0001F68F"
  - plain
"on": true
a:
  b: null
  c: 1.5
  d: []
  e: {}
`
	var got strings.Builder
	if err := WriteYAML(&got, json.RawMessage(value)); err != nil || got.String() != want {
		t.Errorf("got %v:\n%s", err, got.String())
	}
}
