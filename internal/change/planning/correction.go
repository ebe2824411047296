package planning

import (
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/plans"
)

// Correction says how the head differs from a waiting version in the layers which that version changes, or hides what it would
// show (I21). It is zero if the head does neither.
type Correction struct {
	// Digest identifies what the head has instead. Clusters store it.
	Digest string
	// Summary continues a sentence that begins with the head.
	Summary string
	// Reverted are the layers that the head has as they are served.
	Reverted []string
}

// Correction compares a waiting deployment with the version of the head. It fails if one of the versions cannot be read.
func (c *Versions) Correction(state *fsm.State, d *fsm.Deployment, head string) (Correction, error) {
	served := state.Environment(d.Environment).Base().Digest
	if head == "" || !retains(state, served, d.Digest, head) {
		return Correction{}, ErrNotKept
	}
	restrictions := state.Restrictions(d.Environment)
	feeds := FeedRule{Feeds: Feeds(d.Policy), Reverts: state.FormatEnabled(format.Reviews)}
	key := comparisonKey{"correction", d.Environment, Digest(served, d.Digest, head, restrictions, feeds)}
	return remember(c, key, func() (Correction, int, error) {
		var versions []Version
		for _, digest := range []string{served, d.Digest, head} {
			version, err := c.Stored(state, d.Environment, digest)
			if err != nil {
				return Correction{}, 0, err
			}
			versions = append(versions, version)
		}
		difference := CompareWithHead(versions[0], versions[1], versions[2], feeds)
		withheld := plans.WithdrawnGains(versions[0].Model.Restricted(restrictions), versions[1].Model, versions[2].Model)
		return difference.correction(withheld), bytesPerDigest * (len(difference.Reverted) + 1), nil
	})
}

// FeedRule says which layers may get new data without that being a correction.
type FeedRule struct {
	Feeds []string
	// Reverts means that a feed's return to the served data is a correction, as from format 14 on.
	Reverts bool
}

// HeadDifference is how the head differs from a waiting version, in the layers which that version changes.
type HeadDifference struct {
	// Layers are sorted. Reverted are those that the head has as they are served.
	Layers, Reverted []string
	// Digest identifies what the head has of the Layers.
	Digest string
}

// CompareWithHead returns the HeadDifference of a waiting version.
func CompareWithHead(served, waiting, head Version, feeds FeedRule) (difference HeadDifference) {
	now := served.parts()
	waits := waiting.parts()
	newest := head.parts()
	var digests []string
	for _, name := range changedParts(now, waits) {
		p := newest[name]
		digest := p.definition()
		reverted := p.equal(now[name])
		mayGetData := SignRules{Feeds: feeds.Feeds}.IsFeed(name) && !(reverted && feeds.Reverts)
		if p.equal(waits[name]) || (mayGetData && digest == waits[name].definition()) {
			continue
		}
		if !mayGetData {
			digest = Digest(digest, p.files())
		}
		digests = append(digests, name, digest)
		difference.Layers = append(difference.Layers, name)
		if reverted {
			difference.Reverted = append(difference.Reverted, name)
		}
	}
	difference.Digest = Digest(digests)
	return difference
}

// correction combines the difference with the access that the head withholds.
func (h HeadDifference) correction(withheld []string) Correction {
	var effects []string
	if len(withheld) > 0 {
		effects = append(effects, "withholds what this one would publish: "+ListNames(withheld))
	}
	switch {
	case len(h.Reverted) > 0:
		effects = append(effects, "reverts what this one changes in "+ListNames(h.Reverted))
	case len(h.Layers) > 0:
		effects = append(effects, "changes "+ListNames(h.Layers)+" again")
	case len(withheld) == 0:
		return Correction{}
	}
	return Correction{Digest: Digest(h.Digest, withheld), Summary: strings.Join(effects, "; it "), Reverted: h.Reverted}
}
