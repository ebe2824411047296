package leader

import (
	"bytes"
	"slices"

	"github.com/honua-io/honua-gitops/gitsync"
)

// mayRepeat reports whether a candidate is valid, and its files would get the same digest against a baseline. c may be nil.
func (c *Candidate) mayRepeat(b *baseline) bool {
	if c == nil || c.fetched == nil || c.Digest == "" || c.Code != "" || len(c.Problems) > 0 || c.newestDialect != b.dialect {
		return false
	}
	if c.replacesActive != b.replaceActive {
		return false
	}
	return (b.oneDialect && c.dialect == b.dialect) || slices.Equal(c.digestsInUse, b.digests)
}

// repeat takes over the digest of an earlier candidate with the same files and policy, and reports whether it did. Nothing
// is parsed or planned then. earlier may be nil.
func (c *Candidate) repeat(earlier *Candidate) bool {
	if earlier == nil || len(c.Problems) > 0 || len(c.misnamed) > 0 {
		return false
	}
	samePolicy := bytes.Equal(c.next.GetCanonical(), earlier.next.GetCanonical())
	if !samePolicy || !sameFiles(c.fetched, earlier.fetched) {
		return false
	}
	c.unplanned = true
	c.Digest = earlier.Digest
	c.dialect = earlier.dialect
	c.Data = earlier.Data
	c.model = earlier.model
	return true
}

func sameFiles(a, b *gitsync.Result) bool {
	return slices.Equal(a.Unread, b.Unread) && slices.EqualFunc(a.Files, b.Files, func(x, y gitsync.File) bool {
		return x.Path == y.Path && x.SHA256 == y.SHA256 && bytes.Equal(x.Content, y.Content)
	})
}
