package rows

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/dataset/checks"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// readTimeout limits all queries about one layer in one run.
	readTimeout = 2 * time.Minute
	// maxFindings limits the findings of one layer.
	maxFindings = 100
)

// observation is one look at the rows of a layer.
type observation struct {
	definition   string
	at           time.Time
	hasFeatures  bool
	failedChecks []fsm.RowFinding
}

// read looks at a database layer. A check that cannot be evaluated fails, unless the cause is the whole table or its server.
func read(parent context.Context, layer *registry.Layer, digest string, why purpose, now time.Time) (*observation, error) {
	ctx, cancel := context.WithTimeout(parent, readTimeout)
	defer cancel()
	rows, err := layer.Rows(ctx)
	if err != nil {
		return nil, err
	}
	seen := &observation{definition: digest, at: now}
	seen.hasFeatures, err = rows.HasFeatures(ctx)
	if err != nil {
		return nil, err
	}
	definition := layer.Definition()
	if why == forBaseline {
		return seen, nil
	}
	for i, check := range definition.Checks {
		counts, err := rows.Evaluate(ctx, check)
		failure, failed := checks.JudgeTable(definition, i, counts.Rows, counts.Violations)
		switch {
		case err != nil && (parent.Err() != nil || isTransient(err)):
			return nil, err
		case err != nil:
			seen.addFailure(fsm.FindingCheckFailed, check, checks.NotEvaluated(definition, i, err))
		case failed && check.Fresh != nil:
			seen.addFailure(fsm.FindingStale, check, failure)
		case failed:
			seen.addFailure(fsm.FindingCheckFailed, check, failure)
		}
	}
	return seen, nil
}

func (o *observation) addFailure(code string, check model.Check, failure checks.Failure) {
	o.failedChecks = append(o.failedChecks, fsm.RowFinding{Code: code, Subject: subjectOf(check), Message: failure.Problem.Message})
}

// subjectOf identifies a check in its finding.
func subjectOf(check model.Check) string {
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(check.String())))
}

func isTransient(err error) bool {
	return errors.Is(err, registry.ErrLocked) || errors.Is(err, registry.ErrUnreachable) || errors.Is(err, registry.ErrBusy)
}

// baseline returns a record that takes the observed rows for normal. Failed checks need no baseline, and stay.
func (o *observation) baseline(record fsm.LayerRows) fsm.LayerRows {
	record.Definition = o.definition
	record.HadFeatures = o.hasFeatures
	record.Findings = slices.DeleteFunc(slices.Clone(record.Findings), func(f fsm.RowFinding) bool {
		return f.Code != fsm.FindingCheckFailed && f.Code != fsm.FindingStale
	})
	return record
}

// findings compares the observation with the baseline of a record, if that belongs to the same definition.
func (o *observation) findings(record fsm.LayerRows) []fsm.RowFinding {
	if record.Definition != o.definition {
		return slices.Clone(o.failedChecks)
	}
	var found []fsm.RowFinding
	if record.HadFeatures && !o.hasFeatures {
		found = append(found, fsm.RowFinding{
			Code: fsm.FindingLayerEmpty, Message: fmt.Sprintf("layer %s had features and has none", record.Layer),
		})
	}
	found = append(found, o.failedChecks...)
	return found[:min(len(found), maxFindings)]
}

// confirm returns the record with the findings that are on it already, or that the previous scheduled run had too.
func (o *observation) confirm(record fsm.LayerRows, previous []fsm.RowFinding) fsm.LayerRows {
	known := slices.Concat(record.Findings, previous)
	record.Findings = slices.DeleteFunc(o.findings(record), func(f fsm.RowFinding) bool { return !slices.ContainsFunc(known, f.Same) })
	record.HadFeatures = record.HadFeatures || o.hasFeatures
	return record
}
