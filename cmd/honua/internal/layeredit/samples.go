package layeredit

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// sampleWords returns a few words as they will be served, so that people can judge the encoding. Each
// has a character beyond ASCII that those before it lack.
func sampleWords(x *index.Index) (samples []string) {
	const (
		maxSamples   = 8
		maxWordBytes = 60
	)
	shown := map[rune]bool{}
	isNew := func(r rune) bool { return r >= utf8.RuneSelf && !shown[r] }
	add := func(text string) {
		for word := range strings.SplitSeq(text, " ") {
			if len(samples) == maxSamples || len(word) > maxWordBytes || !strings.ContainsFunc(word, isNew) {
				continue
			}
			samples = append(samples, word)
			for _, r := range word {
				shown[r] = true
			}
		}
	}
	for i := 0; i < x.Len() && len(samples) < maxSamples; i++ {
		properties := x.Properties(i)
		if !slices.ContainsFunc(properties, func(c byte) bool { return c >= utf8.RuneSelf }) {
			continue
		}
		for name, value := range rawjson.Members(properties) {
			add(string(name))
			add(string(rawjson.Plain(value)))
		}
	}
	return samples
}
