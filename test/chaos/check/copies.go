package check

import "github.com/honua-io/honua-gitops/test/chaos/history"

// copies checks I31 for every download of a layer that a client finished. Each download must be complete, and come from
// a single edition (one state of the layer's features). Two downloads of the same edition must be identical if both
// were fetched as pages, or both as byte ranges.
func copies(v *Verdict, e *Evidence) {
	type key struct{ method, edition string }
	checksums := map[key]string{}
	for _, c := range e.Calls {
		if c.Kind != history.CopyTable {
			continue
		}
		copied := c.Copy
		if len(copied.Editions) != 1 || copied.Editions[0] == "" {
			v.fail("I31", "the %s that were copied until %s have the editions %q", copied.Method, c.Returned, copied.Editions)
			continue
		}
		if copied.Received != copied.Announced {
			v.fail("I31", "the %s that were copied until %s have %s instead of %s", copied.Method, c.Returned, copied.Received, copied.Announced)
		}
		of := key{copied.Method, copied.Editions[0]}
		if earlier, seen := checksums[of]; seen && earlier != copied.SHA256 {
			v.fail("I31", "the %s of edition %s that were copied until %s differ from an earlier copy", of.method, of.edition, c.Returned)
		}
		checksums[of] = copied.SHA256
	}
}
