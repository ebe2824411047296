package planning

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// ReadingDifferences reads a stored version in its own dialect and in the newest one, and returns what differs. It may
// import all of the version's data files. An error means that it is unknown whether anything differs.
//
// servedCapture is as in SignRules.
func (c *Versions) ReadingDifferences(
	state *fsm.State, environment, digest string, compare Compare, servedCapture func(layerID string) *model.Model,
) ([]*pb.ReadingDifference, error) {
	old, err := c.Stored(state, environment, digest)
	if err != nil || old.Model == nil || old.Dialect >= model.NewestDialect {
		return nil, err
	}
	stored := state.Version(digest)
	unpacked, err := UnpackVersion(stored.Compressed, stored.RawSize)
	if err != nil {
		return nil, err
	}
	// The earliest dialects stored every file, also those that only look like data.
	files := slices.DeleteFunc(unpacked.Files, func(f parser.File) bool { return parser.InDataFolder(environment, f.Path) })
	newest := c.Files().Parse(model.NewestDialect, environment, files, unpacked.Data)
	if newest.Model == nil {
		return refusedReadings(newest.Problems), nil
	}
	if reflect.DeepEqual(old.Model, newest.Model) {
		return nil, nil
	}

	changes := compare(old.Model, newest.Model)
	differences := definitionDifferences(plans.DiffWithData(old.Model, newest.Model, changes))
	changes = append(changes, compareCapturedIDs(old.Model, newest.Model, compare, servedCapture)...)
	for _, change := range changes {
		found, err := dataDifferences(change)
		if err != nil {
			return nil, fmt.Errorf("layer %s: %w", change.Layer.ID, err)
		}
		differences = append(differences, found...)
	}
	return differences, nil
}

// ActiveDialectOutdated reports whether a new deployment would have a later dialect than an environment's active version.
func (c *Versions) ActiveDialectOutdated(state *fsm.State, env *fsm.Environment) bool {
	active, err := c.Stored(state, env.Name, env.Base().Digest)
	return err == nil && state.FormatEnabled(uint32(active.Dialect)+1)
}

// refusedReadings returns the errors among some problems. A failed check says nothing about how a file is read.
func refusedReadings(problems []model.Problem) (differences []*pb.ReadingDifference) {
	for _, problem := range problems {
		if problem.Severity == model.Error && problem.Code != model.CodeCheckFailed {
			message := model.Problem{Field: problem.Field, Message: problem.Message}.Error()
			differences = append(differences, &pb.ReadingDifference{Subject: problem.Position.String(), Message: message, Refused: true})
		}
	}
	return differences
}

// definitionDifferences returns the lines of a plan, except those of files and change limits, which readers do not get.
func definitionDifferences(plan plans.Plan) (differences []*pb.ReadingDifference) {
	add := func(item plans.Item, message string) {
		if item.Kind != plans.KindFile {
			differences = append(differences, &pb.ReadingDifference{Subject: item.Kind.Qualify(item.ID), Message: message})
		}
	}
	for _, item := range plan.Added {
		add(item, "added")
	}
	for _, item := range plan.Removed {
		add(item, "removed")
	}
	for _, change := range plan.Modified {
		if fields := slices.DeleteFunc(change.Fields, func(field string) bool { return field == "changeLimits" }); len(fields) > 0 {
			add(change.Item, strings.Join(fields, ", ")+" changed")
		}
	}
	return differences
}

// dataDifferences returns what changes in the features of a layer.
func dataDifferences(data plans.LayerData) ([]*pb.ReadingDifference, error) {
	if refused := refusedReadings(data.Problems); len(refused) > 0 {
		return refused, nil
	}
	if data.ImportError != nil {
		return nil, data.ImportError
	}
	if data.Failure != "" {
		return nil, errors.New(data.Failure)
	}
	change := data.Change
	change.Signs = nil // they judge a change, and are none themselves
	var clauses []string
	if !change.Empty() {
		clauses = append(clauses, change.String())
	}
	if change.ReassignedIDs > 0 {
		clauses = append(clauses, reassignedIDs(change.ReassignedIDs))
	}
	clauses = append(clauses, data.NewRules...)
	if len(clauses) == 0 {
		return nil, nil
	}
	return []*pb.ReadingDifference{{Subject: plans.KindLayer.Qualify(data.Layer.ID), Message: strings.Join(clauses, ", ")}}, nil
}
