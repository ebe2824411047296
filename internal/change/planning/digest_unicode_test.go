package planning

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// The golden files have the results of 0.13.0, with the package strconv of Go 1.27.5 and with that of Go 1.26.8, which
// built 0.12.0. They are never recorded again.
func TestDigestsOfNewerCharactersKeepTheirReleasedValues(t *testing.T) {
	for tables, golden := range map[pinned.Tables]string{pinned.Current: "unicode17", pinned.Unicode15: "unicode15"} {
		want, err := os.ReadFile("testdata/digests-" + golden + ".golden")
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(string(want), digestsOfTitles(tables)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", golden, diff)
		}
	}
}

func digestsOfTitles(tables pinned.Tables) string {
	var text strings.Builder
	for _, title := range []string{
		"Plzeň 🚌",
		"no-break\u00a0space",
		"CJK Extension I \U0002EBF0", // Unicode 15.1
		"tired \U0001FAE9",           // Unicode 16
		"riyal \u20c1",               // Unicode 17
		"unassigned \U0001FAEB",      // a later Go may print it
	} {
		m := fullModel()
		layer := &m.Services[0].Layers[0]
		layer.Title = title
		m.Services[0].Title = title
		version := Version{Model: m, Dialect: 12}.With(tables)
		fmt.Fprintf(&text, "%+q\n", title)
		fmt.Fprintln(&text, "  version", version.VisibleDigest())
		for _, c := range version.Components() {
			fmt.Fprintln(&text, "  component", c.Name, c.Definition)
		}
		for _, f := range LayerFingerprints(m) {
			if tables == pinned.Unicode15 {
				f.Definition = f.Unicode15.Definition
				f.Full = f.Unicode15.Full
			}
			fmt.Fprintln(&text, "  fingerprint", f.Definition, f.Full)
		}
		id := strings.ToLower(layer.ID)
		fmt.Fprintln(&text, "  rollback", version.parts()[id].format12Digests(id))
	}
	return text.String()
}
