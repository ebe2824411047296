package planning

import (
	"fmt"
	"slices"
	"testing"
)

// I39. A rollback goes from wrong to good, and a later commit brings next.
func TestWhichChangesBringRefusedContent(t *testing.T) {
	for name, test := range map[string]struct {
		good, wrong, next string
		want              bool
	}{
		"the data return":                       {"a:1 b:1", "a:2 b:1", "a:2 b:3", true},
		"the data return under another title":   {"a:1", "a:2", "a:2:Other", true},
		"new data":                              {"a:1", "a:2", "a:3", false},
		"new data keep the title":               {"a:1", "a:2:Wrong", "a:3:Wrong", true},
		"the title returns under another name":  {"b:1", "a:2:Wrong b:1", "c:3:Wrong b:1", true},
		"the access returns":                    {"a:1", "a:1:Title:private", "a:2:Title:private", true},
		"a removal returns":                     {"a:1 b:1", "b:1", "b:2", true},
		"another layer is removed":              {"a:1 b:2", "b:2", "a:1", false},
		"a refused title leaves the data alone": {"a:1", "a:1:Wrong", "a:2", false},
	} {
		content := func(version string) (digests []string) {
			for _, change := range Changes(withLayers(t, test.good), withLayers(t, version)) {
				digests = append(digests, change.Content...)
			}
			return digests
		}
		refused := content(test.wrong)
		if got := slices.ContainsFunc(content(test.next), func(digest string) bool { return slices.Contains(refused, digest) }); got != test.want {
			t.Errorf("%s: it brings refused content: %t", name, got)
		}
	}
}

// Refusals store these digests, so no release may compute others.
func TestDigestsOfChangesArePinned(t *testing.T) {
	got := fmt.Sprintf("%+v", Changes(withLayers(t, "a:1 b:2"), withLayers(t, "a:3:Other c:4")))
	const want = "[{Name:a Sources:[e11f112fe4f4] NewSources:false Content:[ff35c3430a06 65fcd1a19c00 8cb421710e3d] NewFiles:[8cb421710e3d] Replaced:[e11f112fe4f4] FilesOnly:false} " +
		"{Name:b Sources:[] NewSources:true Content:[18fdb490418e aafdee6febd2 0a9b6214e8aa] NewFiles:[] Replaced:[] FilesOnly:false} " +
		"{Name:c Sources:[604d1bac7db7] NewSources:true Content:[8cf75e766ab0 e53775037a24 cb01f8c4f0b2] NewFiles:[cb01f8c4f0b2] Replaced:[] FilesOnly:false}]"
	if got != want {
		t.Errorf("got %s", got)
	}
}
