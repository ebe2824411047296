package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// The kinds of drift: where the difference is.
const (
	// driftVersion means that the stored version does not have the digest under which it is stored.
	driftVersion = "content"
	// DriftCatalog means that the services differ from the version.
	DriftCatalog = "catalog"
	// driftFile means that somebody changed a state or approval file.
	driftFile = "file"
	// DriftSource means that a layer does not fit its live data source any more.
	DriftSource = "source"
	// driftData means that a file in the data directory differs from its copies on most nodes.
	driftData = "data"
)

// fileCheckTimeout is how long an inspection waits for the writer of the files, which
// may be busy.
const fileCheckTimeout = 2 * time.Second

// Drift is one difference between what is deployed and what this node has.
type Drift struct {
	Kind string // one of the Drift constants
	// Object is the layer or file that differs.
	Object  string
	Message string
	// Corrected means that the node has repaired it.
	Corrected bool

	// These describe drift of the kind DriftSource: the layer's data source, whether that is a database server, and
	// whether only some features are affected.
	source          string
	remote, partial bool
}

// inspection is the result of looking at one environment.
type inspection struct {
	// digest is that of the stored bytes, computed again; empty if there are none.
	digest string
	drift  []Drift
	// complete means that every source was probed in time, whether the probe passed or failed.
	complete bool
}

// inspect compares what this node has of an environment with what is deployed: the stored bytes, the catalog, the files
// and the data sources. It repairs what it can. The caller holds n.inspecting.
func (n *Node) inspect(ctx context.Context, s Serving, files bool) inspection {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var found inspection
	encoded, drift := n.inspectVersion(s)
	found.drift = append(found.drift, drift...)
	if encoded != nil {
		found.digest = versioncodec.Digest(encoded)
		found.drift = append(found.drift, n.inspectCatalog(ctx, s, encoded)...)
	}
	scope := registry.ProbeDue
	if files {
		scope = registry.ProbeAll
		found.drift = append(found.drift, n.inspectFiles(ctx, s.Environment)...)
		found.drift = append(found.drift, n.inspectIndexes(ctx, s.Environment)...)
		found.drift = append(found.drift, n.inspectDownloads(ctx, s.Environment)...)
	}
	results, ok := n.probeLayers(ctx, s.Environment, scope)
	if (files || slices.ContainsFunc(results, n.failsOnDataFile(s.Environment))) && n.repairData(ctx, s.Environment) {
		found.drift = append(found.drift, Drift{Kind: driftVersion, Object: s.Environment, Message: "a data file was damaged or missing on this node's disk", Corrected: true})
		results, ok = n.probeLayers(ctx, s.Environment, scope)
	}
	found.drift = append(found.drift, layerDrift(results)...)
	found.complete = ok && ctx.Err() == nil
	found.drift = append(found.drift, n.inspectCopies(ctx, s.Environment)...)
	return found
}

// fails reports whether a layer's source was probed, and failed.
func fails(r registry.ProbeResult) bool { return !r.OK && !r.Unknown }

// failsOnDataFile is like fails, for the layers that read files of the repository. A database that is down is no reason
// to read gigabytes again.
func (n *Node) failsOnDataFile(environment string) func(registry.ProbeResult) bool {
	return func(r registry.ProbeResult) bool {
		if !fails(r) {
			return false
		}
		current, release, ok := n.config.Registry.Current(environment)
		if !ok {
			return false
		}
		defer release()
		source, _ := current.Model().DataSource(r.Source)
		s, _, _ := n.served(environment)
		return source.Data.SHA256 != "" || s.captures[r.Source].SHA256 != ""
	}
}

// driftOf returns what is wrong with a layer. A layer that fails comes first.
func driftOf(r registry.ProbeResult) []Drift {
	var found []Drift
	if fails(r) {
		found = append(found, Drift{Kind: DriftSource, Object: r.Layer, Message: r.Reason, source: r.Source, remote: r.Remote})
	}
	if r.Damaged != "" {
		found = append(found, Drift{Kind: DriftSource, Object: r.Layer, Message: r.Damaged, source: r.Source, remote: r.Remote, partial: true})
	}
	return found
}

func layerDrift(results []registry.ProbeResult) (found []Drift) {
	for _, r := range results {
		found = append(found, driftOf(r)...)
	}
	return found
}

// inspectVersion reads the stored version and computes its digest again. It replaces a damaged or missing version from
// the replicated state.
func (n *Node) inspectVersion(s Serving) ([]byte, []Drift) {
	encoded, err := n.versions.get(s.Digest)
	if err == nil {
		return encoded, nil
	}
	drift := Drift{Kind: driftVersion, Object: s.Digest, Message: err.Error()}
	if stored := n.config.Store.State().Version(s.Digest); stored != nil {
		if err = n.store(s.Digest, stored); err == nil {
			encoded, err = n.versions.get(s.Digest)
		}
		drift.Corrected = err == nil
	}
	return encoded, []Drift{drift}
}

// comparison has the digest of a version that was equal to the catalog, and the fingerprint that both had.
type comparison struct{ digest, fingerprint string }

// inspectCatalog compares the catalog in memory with the stored version, and builds it again if they differ. A version is
// parsed only for the first comparison, because that takes long.
func (n *Node) inspectCatalog(ctx context.Context, s Serving, encoded []byte) []Drift {
	if known := n.compared[s.Environment]; known.digest == s.Digest && n.catalogDifference(s, known.fingerprint) == "" {
		return nil
	}
	model, err := n.parse(s.Environment, encoded)
	if err != nil {
		return []Drift{{Kind: driftVersion, Object: s.Digest, Message: err.Error()}}
	}
	want, err := model.Fingerprint()
	if err != nil {
		return []Drift{{Kind: driftVersion, Object: s.Digest, Message: err.Error()}}
	}
	difference := n.catalogDifference(s, want)
	if difference == "" {
		n.compared[s.Environment] = comparison{s.Digest, want}
		return nil
	}
	drift := Drift{Kind: DriftCatalog, Object: s.Environment, Message: difference}
	rebuilt, err := n.rebuild(ctx, s, model, want)
	switch {
	case err != nil:
		drift.Message += "; it cannot be rebuilt: " + err.Error()
	case !rebuilt:
		return nil // something else was activated meanwhile
	default:
		drift.Corrected = true
	}
	return []Drift{drift}
}

// catalogDifference names a difference between the catalog that is served and the one with a fingerprint, or "".
func (n *Node) catalogDifference(s Serving, want string) string {
	current, release, ok := n.config.Registry.Current(s.Environment)
	if !ok {
		return "nothing is served"
	}
	defer release()
	if current.Digest() != s.Digest {
		return fmt.Sprintf("digest %s is served, activated is %s", current.Digest(), s.Digest)
	}
	if got, err := current.Model().Fingerprint(); err != nil || got != want {
		return "what is served is not what its content says"
	}
	return ""
}

// rebuild replaces a drifted catalog, and reports whether it did. It journals Resumed, because a node performs each
// activation at most once (I2). It does nothing if s is no longer served, or the drift is gone.
func (n *Node) rebuild(ctx context.Context, s Serving, model *model.Model, fingerprint string) (bool, error) {
	n.activating.Lock()
	defer n.activating.Unlock()
	known, ok, _ := n.served(s.Environment)
	if !ok || known.Epoch != s.Epoch || known.ActivationIndex != s.ActivationIndex || n.catalogDifference(s, fingerprint) == "" {
		return false, nil
	}
	n.config.Versions.Forget(s.Environment)
	built, err := n.build(ctx, s.Environment, s.Digest, s.DeploymentID, model, n.dataOf(s.Environment, s.Digest, known.captures))
	if err != nil {
		return false, err
	}
	(&activation{built: built, captures: known.captures}).setTimes(n.config.Versions, known.times)
	entry := known.Entry
	entry.Phase = Resumed
	entry.Recovered = false
	entry.Time = n.timestamp()
	if err := n.journal.Append(entry); err != nil {
		built.Release()
		return false, err
	}
	n.config.Registry.Swap(s.Environment, built)
	return true, nil
}

// inspectFiles has the writer of the state files check those of one environment. It finds nothing if the writer does not
// run or is busy.
func (n *Node) inspectFiles(ctx context.Context, environment string) []Drift {
	ctx, cancel := context.WithTimeout(ctx, fileCheckTimeout)
	defer cancel()
	ask := fileCheck{environment: environment, result: make(chan []Drift, 1)}
	select {
	case n.fileChecks <- ask:
	case <-ctx.Done():
		return nil
	}
	select {
	case drift := <-ask.result:
		return drift
	case <-ctx.Done():
		return nil
	}
}

// fileCheck requests a check for edits to an environment's state files.
type fileCheck struct {
	environment string
	result      chan []Drift // buffered, so that the writer does not wait for a caller that gave up
}

// scrubDerived verifies all indexes in the background. The next request or probe rebuilds a damaged one.
func (n *Node) scrubDerived(ctx context.Context, pace func(bytes int)) {
	if n.config.ScrubIndexes != nil {
		n.config.ScrubIndexes(ctx, func(string) bool { return true }, pace)
	}
	if n.config.ScrubDownloads != nil {
		n.config.ScrubDownloads(ctx, "", pace)
	}
}

// inspectDownloads verifies the cached downloads of an environment at full speed. The next request builds a damaged one again.
func (n *Node) inspectDownloads(ctx context.Context, environment string) []Drift {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout/4) // the background scrub gets to the rest
	defer cancel()
	if n.config.ScrubDownloads == nil || !n.config.ScrubDownloads(ctx, environment, func(int) {}) {
		return nil
	}
	return []Drift{{Kind: driftVersion, Object: environment, Message: "a cached download was damaged on this node's disk", Corrected: true}}
}

// inspectIndexes verifies the indexes of an environment at full speed. The probe that follows rebuilds a damaged one.
func (n *Node) inspectIndexes(ctx context.Context, environment string) []Drift {
	if n.config.ScrubIndexes == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout/4) // the background scrub gets to the rest
	defer cancel()
	hashes := slices.AppendSeq(n.servedHashes(environment), maps.Values(n.layerFiles(ctx, environment)))
	served := func(hash string) bool { return slices.Contains(hashes, hash) }
	if !n.config.ScrubIndexes(ctx, served, func(int) {}) {
		return nil
	}
	return []Drift{{Kind: driftVersion, Object: environment, Message: "an index was damaged on this node's disk", Corrected: true}}
}
