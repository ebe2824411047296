package incidents

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// ledger is a plain list of what people refused and accepted (I39, I21). It knows the files of the commits and the sentences
// that approvers saw, and nothing of how the product decides. A copy of it is independent.
type ledger struct {
	entries     set[entry]
	acceptances set[*acceptance]
	// waited has the versions that awaited an approval when the cluster was upgraded.
	waited set[placed]
	// had has for each environment what its readers got so far, less what rollbacks have undone.
	had [len(chain)][]version
	// refusals counts them, so that each has a reason of its own.
	refusals int
	// first is the version that was refused first.
	first version
	// faults are the deployments that should not have gone live.
	faults []string
}

// entry is one thing that somebody refused.
type entry struct {
	environment int
	// reason is the text that approvers must have seen. version is the refused one.
	reason  string
	version version
	// layer is on hold, if content is empty. Otherwise content is refused, under any name.
	layer, content string
	// paths are those that the held layer reads, and replaceable those whose new files end the hold without a person.
	paths, replaceable string
	rollback           bool
}

// acceptance is the approval of a person who has read some sentences.
type acceptance struct {
	placed
	person, sentences string
	head              version
	// refusals is their number at that time.
	refusals int
}

// edit is how one layer differs between two versions.
type edit struct{ before, after layer }

func editsOf(environment int, from, to version) map[string]edit {
	before := from.layers(chain[environment])
	after := to.layers(chain[environment])
	found := map[string]edit{}
	for _, id := range slices.Concat(slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(after))) {
		if !before[id].equal(after[id]) {
			found[id] = edit{before[id], after[id]}
		}
	}
	return found
}

func (l layer) equal(other layer) bool {
	return l.definition() == other.definition() && maps.Equal(l.files, other.files)
}

func (l layer) definition() string { return l.id + " " + l.fields }

func (l layer) paths() string { return strings.Join(slices.Sorted(maps.Keys(l.files)), " ") }

// brings returns the new definition or the removal, and the new files.
func (e edit) brings() (contents []string) {
	switch {
	case e.after.id == "":
		return []string{"no " + e.before.id}
	case e.before.definition() != e.after.definition():
		contents = append(contents, e.after.definition())
	}
	for _, path := range e.newFiles() {
		contents = append(contents, e.after.files[path])
	}
	return contents
}

func (e edit) newFiles() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(e.after.files)), func(path string) bool { return e.before.files[path] == e.after.files[path] })
}

// newReason returns the reason for the next refusal.
func (l *ledger) newReason() string {
	l.refusals++
	return fmt.Sprintf("mistake %d.", l.refusals)
}

// refuse notes that somebody refused a version, after which readers get another. only narrows that to one layer, or is "".
func (l *ledger) refuse(refusal entry, served version, only string) {
	l.first = cmp.Or(l.first, refusal.version)
	for id, e := range editsOf(refusal.environment, served, refusal.version) {
		if only != "" && id != only {
			continue
		}
		refusal.layer = id
		hold := refusal
		hold.paths = e.after.paths()
		if refusal.rollback && chain[refusal.environment] == development && e.before.definition() == e.after.definition() {
			hold.replaceable = strings.Join(e.newFiles(), " ")
		}
		l.entries.add(hold)
		for _, content := range e.brings() {
			refused := refusal
			refused.content = content
			l.entries.add(refused)
		}
	}
}

// scene is what the ledger can see at one moment.
type scene struct {
	served [len(chain)]version
	head   version
}

// concerns reports whether some edits bring an entry's content, or change its layer.
func (r entry) concerns(edits map[string]edit) bool {
	if r.content == "" {
		_, changed := edits[r.layer]
		return changed
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(edits)), func(e edit) bool { return slices.Contains(e.brings(), r.content) })
}

// follows reports whether some edits give the files of a held layer to another one.
func (r entry) follows(edits map[string]edit) bool {
	return r.content == "" && r.paths != "" && slices.ContainsFunc(slices.Collect(maps.Values(edits)), func(e edit) bool {
		return e.after.paths() == r.paths && e.before.paths() != r.paths
	})
}

// objections returns the entries that a person has to accept before a version goes live.
func (l *ledger) objections(p placed, now scene) (found []entry) {
	edits := editsOf(p.environment, now.served[p.environment], p.version)
	for _, r := range l.entries {
		isReplaced := r.replaceable != "" && !slices.ContainsFunc(strings.Fields(r.replaceable), func(path string) bool {
			return !slices.Contains(edits[r.layer].newFiles(), path)
		})
		switch {
		case r.environment > p.environment || isReplaced:
		case !r.concerns(edits) && !r.follows(edits):
		case r.content == "" && r.environment < p.environment && l.isDormant(r, now):
		default:
			found = append(found, r)
		}
	}
	return found
}

// isDormant reports whether Git has a held layer as it is served, and that form was not refused.
func (l *ledger) isDormant(hold entry, now scene) bool {
	served := now.served[hold.environment]
	upcoming := editsOf(hold.environment, served, now.head)
	form := edit{before: layer{id: hold.layer}, after: served.layers(chain[hold.environment])[hold.layer]}
	isRefused := slices.ContainsFunc(l.entries, func(r entry) bool {
		return r.reason == hold.reason && r.layer == hold.layer && slices.Contains(form.brings(), r.content)
	})
	return now.head.flaw != invalid && !hold.concerns(upcoming) && !hold.follows(upcoming) && !isRefused
}

// correction describes what a head has instead of a version's changes. It is "" if the head has them all, or newer data of the feed.
func correction(p placed, served, head version) string {
	if head.flaw == invalid {
		return "an invalid head"
	}
	newest := head.layers(chain[p.environment])
	var instead []string
	for id, e := range editsOf(p.environment, served, p.version) {
		isNewData := id == layerOf[feed] && !newest[id].equal(e.before)
		if !newest[id].equal(e.after) && !isNewData {
			instead = append(instead, fmt.Sprint(id, newest[id]))
		}
	}
	return strings.Join(slices.Sorted(slices.Values(instead)), " ")
}

// needsPerson reports whether the ledger has anything against a version.
func (l *ledger) needsPerson(p placed, now scene) bool {
	return len(l.objections(p, now)) > 0 || correction(p, now.served[p.environment], now.head) != "" || l.waited.has(p)
}

// people counts those who have accepted a version in a way that matches.
func (l *ledger) people(p placed, matches func(*acceptance) bool) int {
	people := map[string]bool{}
	for _, a := range l.acceptances {
		if a.placed == p && matches(a) {
			people[a.person] = true
		}
	}
	return len(people)
}

// seesDeployed judges a deployment that has just gone live. before is the scene until then.
func (l *ledger) seesDeployed(p placed, before scene, required int) {
	served := before.served[p.environment]
	fault := func(format string, args ...any) {
		l.faults = append(slices.Clip(l.faults), fmt.Sprintf("%s goes live in %s, ", p.version, chain[p.environment])+fmt.Sprintf(format, args...))
	}
	for _, r := range l.objections(p, before) {
		saw := func(a *acceptance) bool {
			summarised := strings.Contains(a.sentences, "older refusals") && a.refusals == l.refusals
			return strings.Contains(a.sentences, r.reason) || summarised
		}
		if l.people(p, saw) < required {
			fault("and too few have accepted %q about %s in %s", r.reason, cmp.Or(r.content, r.layer), chain[r.environment])
		}
	}
	if instead := correction(p, served, before.head); instead != "" {
		if l.people(p, func(a *acceptance) bool { return correction(p, served, a.head) == instead }) < required {
			fault("and too few have accepted the head %s", before.head)
		}
	}
	if l.waited.has(p) && l.people(p, func(*acceptance) bool { return true }) == 0 {
		fault("because of the upgrade")
	}
	edits := editsOf(p.environment, served, p.version)
	l.entries.removeFunc(func(r entry) bool { return r.environment == p.environment && r.concerns(edits) })
	l.acceptances.removeFunc(func(a *acceptance) bool { return a.placed == p })
	l.waited.remove(p)
	l.had[p.environment] = append(slices.Clip(l.had[p.environment]), p.version)
}

// seesRollback refuses each version that readers had since the target.
func (l *ledger) seesRollback(environment int, target version, reason string) {
	had := l.had[environment]
	for len(had) > 0 && had[len(had)-1] != target {
		l.refuse(entry{environment: environment, reason: reason, version: had[len(had)-1], rollback: true}, target, "")
		had = had[:len(had)-1]
	}
	l.had[environment] = had
}

// seesReturn ends the rollbacks of a version, and no other refusal.
func (l *ledger) seesReturn(environment int, target version) {
	var reasons []string
	for _, r := range l.entries {
		if r.environment == environment && r.rollback && len(editsOf(environment, r.version, target)) == 0 {
			reasons = append(reasons, r.reason)
		}
	}
	l.entries.removeFunc(func(r entry) bool { return slices.Contains(reasons, r.reason) })
	l.had[environment] = append(slices.Clip(l.had[environment]), target)
}

// seesRestore keeps what people refused before and since a backup.
func (l *ledger) seesRestore(backup ledger) {
	for _, r := range backup.entries {
		if !l.entries.has(r) {
			l.entries.add(r)
		}
	}
	l.had = backup.had
	l.acceptances = backup.acceptances
	l.waited = backup.waited
}
