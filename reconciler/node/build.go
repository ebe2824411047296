package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// errVersionMissing means that neither the state nor the disk has a version.
var errVersionMissing = errors.New("the content is not there")

// readStored reads a version from this node's disk.
func (n *Node) readStored(digest string) (planning.StoredVersion, error) {
	encoded, err := n.versions.get(digest)
	if err != nil {
		return planning.StoredVersion{}, err
	}
	return planning.DecodeVersion(encoded)
}

// version returns a version from the cache, or else from the disk.
func (n *Node) version(environment, digest string) (planning.Version, error) {
	return n.config.Versions.Get(environment, digest, func() (planning.StoredVersion, error) { return n.readStored(digest) })
}

// modelFromDisk always reads the stored version.
func (n *Node) modelFromDisk(environment, digest string) (*model.Model, planning.StoredVersion, error) {
	opened, err := n.readStored(digest)
	if err != nil {
		return nil, opened, err
	}
	version, err := n.config.Versions.Get(environment, digest, func() (planning.StoredVersion, error) { return opened, nil })
	return version.Model, opened, err
}

// parse builds a model that shares no memory with the one that is served.
func (n *Node) parse(environment string, encoded []byte) (*model.Model, error) {
	opened, err := planning.DecodeVersion(encoded)
	if err != nil {
		return nil, err
	}
	version, err := n.config.Versions.Parse(environment, opened)
	return version.Model, err
}

// warnOfDialectDifferences logs which parts of a version from an earlier release would have another meaning by the present rules.
// The node serves it as before, because a new build must not change what a cluster serves. Only a starting node needs
// this: later versions were read by the present rules.
func (n *Node) warnOfDialectDifferences(environment, digest string, opened planning.StoredVersion) {
	if opened.Dialect >= model.NewestDialect {
		return
	}
	today := n.config.Versions.Files().Parse(model.NewestDialect, environment, opened.Files, opened.Data)
	warn := func(message, problem string) {
		n.config.Logger.Warn(message, "environment", environment, "digest", digest, "problem", problem)
	}
	if today.Must && today.Dialect > opened.Dialect {
		warn(msgUnread, today.Need.Error())
	}
	if today.Model == nil {
		warn(msgOutdated, problemError(today.Problems).Error())
	}
}

// model returns the model of a version in the state, after it has stored the
// version on this node's disk.
func (n *Node) model(state *fsm.State, environment, digest string) (*model.Model, error) {
	if stored := state.Version(digest); stored != nil {
		if err := n.store(digest, stored); err != nil {
			return nil, err
		}
	}
	model, _, err := n.modelFromDisk(environment, digest)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errVersionMissing, err)
	}
	return model, nil
}

// store puts a version on disk. If that fails, this node ends.
func (n *Node) store(digest string, stored *fsm.Version) error {
	err := n.versions.put(digest, stored.Compressed, stored.RawSize)
	if errors.Is(err, errDisk) {
		n.fail(err)
	}
	return err
}

// fail ends this node because its disk failed.
func (n *Node) fail(err error) {
	select {
	case n.failed <- err:
	default: // an earlier failure already ends the node
	}
}

// servedData is what decides, besides its version, which data a catalog serves.
type servedData struct {
	captures capture.Binding
	withheld model.WithheldColumns
}

// build creates a catalog without contacting the data sources, because an unreachable source must not keep a node from
// serving when it starts or catches up.
func (n *Node) build(ctx context.Context, environment, digest, deployment string, model *model.Model, data servedData) (*registry.Catalog, error) {
	ctx = scheduler.WithRequester(ctx, scheduler.Requester{Environment: environment, Priority: scheduler.Active})
	built, problems := n.config.Registry.Build(ctx, registry.BuildInput{
		Environment: environment, Digest: digest, ActivationLabel: deployment,
		Model: model, Bound: data.captures.Apply(model), Withheld: data.withheld, Checks: registry.Structural,
	})
	if built == nil {
		return nil, problemError(problems)
	}
	return built, nil
}

// problemError returns the first problem that is an error.
func problemError(problems []model.Problem) error {
	for _, p := range problems {
		if p.Severity == model.Error {
			return p
		}
	}
	return errVersionMissing
}

func problemTexts(problems []model.Problem) []string {
	var texts []string
	for _, p := range problems {
		if p.Severity == model.Error {
			texts = append(texts, p.Error())
		}
	}
	return texts
}
