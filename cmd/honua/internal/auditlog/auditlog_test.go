package auditlog

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
)

// export returns the lines of an audit log export. The real state machine computes their hashes.
func export(t testing.TB) (lines []string) {
	cluster := admintest.New(t)
	cluster.Deploy("roads")
	cluster.Deploy("rivers")
	for r := range cluster.Store().State().Audit(0) {
		rest, err := json.Marshal(map[string]any{
			"index": r.Index, "at": time.UnixMilli(r.At).UTC(), "actor": r.Actor, "authentication": r.Authentication,
			"source": r.Source, "action": r.Action, "environment": r.Environment, "object": r.Object, "reason": r.Reason,
			"detail": r.Detail, "requestId": r.RequestID, "hash": fmt.Sprintf("%x", r.Hash),
		})
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, fmt.Sprintf(`{"sequence":%d,%s`, r.Sequence, rest[1:]))
	}
	return lines
}

func verify(lines []string) (Chain, error) {
	return Verify(strings.NewReader(strings.Join(lines, "\n")))
}

func with(line, member string) string { return strings.TrimSuffix(line, "}") + "," + member + "}" }

func TestVerifyAcceptsAnExportAsPeopleSaveIt(t *testing.T) {
	lines := export(t)
	for _, text := range []string{strings.Join(lines, "\n") + "\n", "\ufeff" + strings.Join(lines, "\r\n") + "\r\n\r\n"} {
		chain, err := Verify(strings.NewReader(text))
		if err != nil || chain.Len() != uint64(len(lines)) || chain.Anchor != fmt.Sprintf("%x", [sha256.Size]byte{}) {
			t.Errorf("%+v, %v", chain, err)
		}
	}
}

// I16
func TestVerifyFindsEveryChangeOfEveryRecord(t *testing.T) {
	all := export(t)
	before, _ := parse([]byte(all[1]))
	later := slices.Clone(all[2:])
	later[0] = with(later[0], fmt.Sprintf(`"previousHash":%q`, before.Hash))
	for _, lines := range [][]string{all, later} {
		if _, err := verify(lines); err != nil {
			t.Fatal(err)
		}
		for i := range lines {
			for name, changed := range tampered(t, lines, i) {
				_, err := verify(changed)
				if _, ok := errors.AsType[*BrokenError](err); !ok {
					t.Errorf("line %d, %s: %v", i+1, name, err)
				}
			}
		}
	}
}

// tampered returns copies of an export, keyed by the way in which line i was tampered with.
func tampered(t *testing.T, lines []string, i int) map[string][]string {
	replaced := func(line string) []string { return slices.Replace(slices.Clone(lines), i, i+1, line) }
	copies := map[string][]string{
		"repeated":       slices.Insert(slices.Clone(lines), i, lines[i]),
		"a further key":  replaced(with(lines[i], `"note":"approved"`)),
		"a repeated key": replaced(`{"actor":"mallory",` + lines[i][1:]),
		"another case":   replaced(strings.Replace(lines[i], `"actor":`, `"actor":"mallory","Actor":`, 1)),
		"cut off":        replaced(lines[i][:40]),
	}
	if i > 0 {
		swapped := slices.Clone(lines)
		swapped[i-1], swapped[i] = swapped[i], swapped[i-1]
		copies["swapped"] = swapped
	}
	if i > 0 && i < len(lines)-1 {
		copies["removed"] = slices.Delete(slices.Clone(lines), i, i+1)
	}
	var record map[string]any
	if err := json.Unmarshal([]byte(lines[i]), &record); err != nil {
		t.Fatal(err)
	}
	for key, value := range record {
		switch v := value.(type) {
		case float64:
			record[key] = v + 1
		case string:
			record[key] = v + "0"
			if at, err := time.Parse(time.RFC3339, v); err == nil {
				record[key] = at.Add(time.Millisecond)
			}
		}
		line, _ := json.Marshal(record)
		copies["another "+key] = replaced(string(line))
		record[key] = value
	}
	return copies
}

func TestReadTail(t *testing.T) {
	lines := export(t)
	two := lines[0] + "\n" + lines[1] + "\n"
	for name, c := range map[string]struct {
		text string
		want string
	}{
		"empty":             {"", "0 0 false"},
		"whole":             {two, fmt.Sprint(2, len(two), false)},
		"without a newline": {two[:len(two)-1], fmt.Sprint(2, len(two)-1, true)},
		"cut off":           {two + lines[2][:50], fmt.Sprint(2, len(two), false)},
		"cut off early":     {`{"seq`, "0 0 false"},
		"another file":      {"name,population", "error"},
		"other JSON":        {two + `{"type":"Feature"`, "error"},
	} {
		tail, err := ReadTail(strings.NewReader(c.text), int64(len(c.text)))
		got := fmt.Sprint(tail.Last.Sequence, tail.End, tail.NeedsNewline)
		if err != nil {
			got = "error"
		}
		if got != c.want {
			t.Errorf("%s: %s (%v), want %s", name, got, err, c.want)
		}
	}
}

func FuzzVerify(f *testing.F) {
	f.Add(`{"sequence":2,"at":"2026-01-01T00:00:00.000Z","hash":"00"}` + "\n" + `{"sequence":`)
	f.Fuzz(func(t *testing.T, text string) {
		if chain, _ := Verify(strings.NewReader(text)); chain.Len() > uint64(strings.Count(text, "\n")+1) {
			t.Errorf("%d records", chain.Len())
		}
		if tail, _ := ReadTail(strings.NewReader(text), int64(len(text))); tail.End > int64(len(text)) {
			t.Errorf("the tail ends at %d", tail.End)
		}
	})
}
