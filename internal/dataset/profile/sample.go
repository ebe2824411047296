package profile

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

// contextBytes is how much of a long value is shown before a match.
const contextBytes = 20

// sample keeps the values with the smallest hashes (a bottom-k sample). Each distinct value has the same chance,
// wherever it stands and however often it is repeated, and every node chooses the same ones.
type sample []example

type example struct {
	hash uint64
	text string
}

// offer considers a value whose interesting part begins at the byte offset at.
func (s *sample) offer(hash uint64, text string, at int) {
	kept := *s
	if len(kept) == maxExamples && hash >= kept[maxExamples-1].hash {
		return
	}
	i, found := slices.BinarySearchFunc(kept, hash, func(e example, hash uint64) int { return cmp.Compare(e.hash, hash) })
	if found {
		return
	}
	// The copy keeps neither a long value nor the caller's buffer alive.
	kept = slices.Insert(kept, i, example{hash, shorten(strings.Clone(text), at)})
	*s = kept[:min(len(kept), maxExamples)]
}

func (s *sample) texts() []string {
	var texts []string
	for _, e := range *s {
		texts = append(texts, e.text)
	}
	slices.Sort(texts)
	return slices.Compact(texts) // long values may differ only in what was cut
}

// shorten returns valid UTF-8 that shows text from shortly before the byte offset at.
func shorten(text string, at int) string {
	prefix := ""
	if at > contextBytes && utf8.RuneCountInString(text) > maxExampleRunes {
		from := at - contextBytes
		for from < at && !utf8.RuneStart(text[from]) {
			from++
		}
		prefix = "…"
		text = text[from:]
	}
	return prefix + strings.ToValidUTF8(excerpt.Runes(text, maxExampleRunes), "\uFFFD")
}

// hashOf is FNV-1a with the finalizer of MurmurHash3, without which values that differ in their last byte would be
// sampled together. The hashes of package maphash differ between processes.
func hashOf(text string) uint64 {
	hash := uint64(14695981039346656037)
	for i := range len(text) {
		hash = (hash ^ uint64(text[i])) * 1099511628211
	}
	hash = (hash ^ hash>>33) * 0xff51afd7ed558ccd
	hash = (hash ^ hash>>33) * 0xc4ceb9fe1a85ec53
	return hash ^ hash>>33
}
