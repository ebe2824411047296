package check

import "github.com/honua-io/honua-gitops/test/chaos/history"

// copies checks I31 for the copies of a layer that clients finished downloading. Each copy must be complete and come from a
// single edition. All copies of an edition that were fetched in the same way (as pages or as byte ranges) must be identical.
func copies(v *Verdict, e *Evidence) {
	type key struct{ form, edition string }
	checksums := map[key]string{}
	for _, c := range e.Calls {
		if c.Kind != history.CopyTable {
			continue
		}
		copied := c.Copy
		if len(copied.Editions) != 1 || copied.Editions[0] == "" {
			v.fail("I31", "the %s that were copied until %s have the editions %q", copied.Form, c.Returned, copied.Editions)
			continue
		}
		if copied.Received != copied.Announced {
			v.fail("I31", "the %s that were copied until %s have %s instead of %s", copied.Form, c.Returned, copied.Received, copied.Announced)
		}
		of := key{copied.Form, copied.Editions[0]}
		if earlier, seen := checksums[of]; seen && earlier != copied.SHA256 {
			v.fail("I31", "the %s of edition %s that were copied until %s differ from an earlier copy", of.form, of.edition, c.Returned)
		}
		checksums[of] = copied.SHA256
	}
}
