package admin

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"unicode/utf8"

	"github.com/rogpeppe/go-internal/diff"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// maxComparedBytes bounds a file that is compared line by line.
	maxComparedBytes = 2 << 20
	// maxDifferenceBytes limits the difference of one file, and maxDifferences the number of files.
	maxDifferenceBytes = 64 << 10
	maxDifferences     = 200
)

// baseOf returns the activation whose version a deployment replaces: the one that was active when its plan was computed,
// or when it was begun again. It is nil if nothing was active then, or if the history does not go back that far.
func baseOf(state *fsm.State, d *fsm.Deployment) *fsm.Activation {
	if d.Base != nil {
		return state.Activation(d.Environment, d.Base.Activation)
	}
	planned := d.Created
	for _, line := range d.History {
		if line.To == fsm.Pending {
			planned = line.At
		}
	}
	for active := range state.Activations(d.Environment) {
		if active.At < planned {
			return active
		}
	}
	return nil
}

// compare adds to a response what a deployment replaces, how the files differ, and which values change. It adds nothing
// if one of the two versions is no longer retained: files would then look as if they were new.
func compare(response *pb.PlanDeploymentResponse, state *fsm.State, d *fsm.Deployment, base *fsm.Activation, plan plans.Plan) error {
	next, err := storedVersionOf(state, d.Digest)
	if err != nil || next == nil {
		return err
	}
	before := &planning.StoredVersion{}
	if base != nil {
		before, err = storedVersionOf(state, base.Digest)
		if err != nil || before == nil {
			return err
		}
		response.Replaces = activationMessage(base)
	} else if d.PreviousCommit != "" {
		return nil
	}
	old := before.Parse(d.Environment).Model
	now := next.Parse(d.Environment).Model
	oldFiles := filesOf(before)
	nowFiles := filesOf(next)
	response.Files = fileDifferences(oldFiles, nowFiles, withheldFiles(old, oldFiles), withheldFiles(now, nowFiles))
	for _, v := range plans.Values(plan, old, now) {
		name := v.Field
		if v.Kind == plans.KindSetting {
			name = v.ID
		}
		response.Values = append(response.Values, &pb.ChangedValue{
			Kind: string(v.Kind), Id: v.ID, Field: v.Field, Before: publicValue(name, v.Before), After: publicValue(name, v.After), Layers: v.Layers,
		})
	}
	return nil
}

// planAgainst computes the plan that leads from the version of another deployment to that of d.
func planAgainst(response *pb.PlanDeploymentResponse, state *fsm.State, d, other *fsm.Deployment, features features) error {
	if other.Environment != d.Environment {
		return &problem{failure: NotFound, reason: fsm.CodeOtherEnvironment, message: "deployment " + other.ID + " is not of environment " + d.Environment}
	}
	next, err := storedVersionOf(state, d.Digest)
	if err != nil {
		return err
	}
	before, err := storedVersionOf(state, other.Digest)
	if err != nil {
		return err
	}
	for id, found := range map[string]*planning.StoredVersion{d.ID: next, other.ID: before} {
		if found == nil {
			return &problem{failure: Precondition, reason: fsm.CodeNoContent, message: "the content of deployment " + id + " is not kept any more"}
		}
	}
	request := planning.Request{
		Environment: d.Environment, Fallback: planning.FallbackPolicy(state, d.Environment), Compare: features,
		Signs: planning.SignRulesOf(state, d.Environment), PrivateByDefault: planning.AccessDefaults{}.Private(state, d.Environment),
		Before: planning.Version{Commit: other.Commit, Model: before.Parse(d.Environment).Model, Policy: before.Policy, Dialect: before.Dialect},
		After:  planning.Version{Commit: d.Commit, Model: next.Parse(d.Environment).Model, Policy: next.Policy},
	}
	if response.GetRollback() || isRollingBack(state, other, d) {
		request.Signs.Undone = undoneSigns(other, d)
	}
	if response.GetRollback() {
		keepPolicy(&request, state, d)
		keepRestrictions(&request, state, d, response.GetWithheld())
		keepChangeLimits(&request, state)
		keepCaptures(&request, state, d)
	}
	plan, _ := planning.Make(request) // what cannot be served has its reason in the plan
	response.Plan = planning.Message(plan)
	base := &fsm.Activation{Environment: d.Environment, DeploymentID: other.ID, Commit: other.Commit, Digest: other.Digest, At: other.CompletedAt}
	return compare(response, state, d, base, plan)
}

// features compares the features of the layers that read files of the repository.
type features func(before, after *model.Model) []plans.LayerData

// features returns a function that compares data files.
func (c *core) features(ctx context.Context) features {
	return func(before, after *model.Model) []plans.LayerData {
		if c.Compare == nil {
			return nil
		}
		slot := c.comparing
		if scheduler.RequesterOf(ctx).Priority == scheduler.Rollback {
			slot = c.comparingRollback
		}
		select {
		case slot <- struct{}{}:
			defer func() { <-slot }()
		case <-ctx.Done():
			return nil // nobody waits any more
		}
		return c.Compare(ctx, before, after, func(sha256 string) io.WriterTo { return c.Data.File(ctx, sha256) })
	}
}

// fileDifferences compares two sets of files. Secrets in them are removed, because people who may read plans may not be
// allowed to read the repository.
func fileDifferences(before, next map[string][]byte, withheldBefore, withheldNext map[string]bool) []*pb.FileDifference {
	paths := slices.Collect(maps.Keys(next))
	for path := range before {
		if _, exists := next[path]; !exists {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	var differences []*pb.FileDifference
	for _, path := range paths {
		old, had := before[path]
		now, has := next[path]
		if had == has && bytes.Equal(old, now) {
			continue
		}
		if len(differences) == maxDifferences {
			break
		}
		differences = append(differences, fileDifference(path, old, now, withheldBefore[path] || withheldNext[path]))
	}
	return differences
}

// storedVersionOf returns a stored version, or nil if it is no longer retained.
func storedVersionOf(state *fsm.State, digest string) (*planning.StoredVersion, error) {
	stored := state.Version(digest)
	if stored == nil {
		return nil, nil
	}
	opened, err := planning.UnpackVersion(stored.Compressed, stored.RawSize)
	if err != nil {
		return nil, fmt.Errorf("the content %s: %w", digest, err)
	}
	return &opened, nil
}

func filesOf(c *planning.StoredVersion) map[string][]byte {
	files := make(map[string][]byte, len(c.Files))
	for _, f := range c.Files {
		files[f.Path] = f.Content
	}
	return files
}

func fileDifference(path string, before, after []byte, withheld bool) *pb.FileDifference {
	difference := &pb.FileDifference{Path: path}
	if withheld || len(before) > maxComparedBytes || len(after) > maxComparedBytes || !utf8.Valid(before) || !utf8.Valid(after) {
		difference.Truncated = true
		difference.Difference = fmt.Sprintf("%d bytes before, %d bytes after", len(before), len(after))
		return difference
	}
	text := diff.Diff("before", redactFile(path, before), "after", redactFile(path, after))
	// The first three lines name the two sides.
	for range 3 {
		_, text, _ = bytes.Cut(text, []byte("\n"))
	}
	if len(text) > maxDifferenceBytes {
		text = text[:maxDifferenceBytes]
		text = text[:bytes.LastIndexByte(text, '\n')+1]
		difference.Truncated = true
	}
	if len(text) == 0 {
		text = []byte("Only a secret changed.\n")
	}
	difference.Difference = string(bytes.ToValidUTF8(text, nil))
	return difference
}
