package layeredit

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// QuestionsError says that a file does not decide how it is read, and has all that `layer add` or `layer update` needs to be told.
type QuestionsError struct {
	// Argument is the file or the pattern.
	Argument string
	// Keys name the Settings that answer the questions.
	Keys []string

	questions []error
}

func (e *QuestionsError) Error() string {
	if len(e.questions) == 1 {
		return e.questions[0].Error()
	}
	var text strings.Builder
	fmt.Fprintf(&text, "%s: it leaves %d questions open", e.Argument, len(e.questions))
	for i, question := range e.questions {
		fmt.Fprintf(&text, "\n%d. %s", i+1, strings.TrimPrefix(question.Error(), e.Argument+": "))
	}
	return text.String()
}

// Unwrap returns the first question.
func (e *QuestionsError) Unwrap() error { return e.questions[0] }

// withFurtherQuestions returns a *QuestionsError if a refusal is a question. A reader stops at the first one, so it is given
// trial answers until it has no more. Any other failure may be the fault of a trial answer, and is not reported.
// `retry` adds an answer to the earlier ones, and reads the file again.
func withFurtherQuestions(argument string, refusal error, retry func(reader.Trial) error) error {
	open := &QuestionsError{Argument: argument}
	tried := map[string]bool{}
	for err := refusal; reader.TrialOf(err) != nil; {
		trial := reader.TrialOf(err)
		if tried[fmt.Sprint(trial)] {
			break
		}
		tried[fmt.Sprint(trial)] = true
		keys := slices.Sorted(maps.Keys(trial))
		if !slices.Contains(open.Keys, keys[0]) { // otherwise the trial answer was wrong, and this is a better one
			open.Keys = append(open.Keys, keys...)
			open.questions = append(open.questions, err)
		}
		err = retry(trial)
	}
	if len(open.questions) == 0 {
		return refusal
	}
	return open
}

// questionsOfAdd is withFurtherQuestions for a new layer.
func (e *Editor) questionsOfAdd(ctx context.Context, argument string, o Options, refusal error) error {
	hasTrialCRS := false
	return withFurtherQuestions(argument, refusal, func(trial reader.Trial) error {
		o.answer(trial)
		hasTrialCRS = hasTrialCRS || trial["srid"] != ""
		return e.try(ctx, argument, o, hasTrialCRS)
	})
}

// questionsOfUpdate is withFurtherQuestions for an update. Each answer counts as a flag. Only files ask questions.
func (e *Editor) questionsOfUpdate(ctx context.Context, s *subject, given Settings, refusal error) error {
	if len(s.source.Files) == 0 {
		return refusal
	}
	answered := Settings{}
	maps.Copy(answered, given)
	return withFurtherQuestions(s.source.Files[0].Path, refusal, func(trial reader.Trial) error {
		maps.Copy(answered, trial)
		if trial["x"] != "" {
			delete(answered, "wkt")
		}
		again, wanted, err := e.subjectOf(ctx, s.environment, s.layer, answered)
		if err == nil {
			_, _, _, err = e.settle(ctx, again, wanted)
		}
		return err
	})
}

// try reads a file as Add does. With a trial CRS, it does not judge where the features are.
func (e *Editor) try(ctx context.Context, argument string, o Options, hasTrialCRS bool) error {
	d := &draft{Options: o}
	source, err := e.prepareFile(ctx, d, argument)
	if err != nil {
		return err
	}
	found, err := e.complete(ctx, d, source)
	if err != nil || hasTrialCRS {
		return err
	}
	return e.judgeFirstVersion(ctx, source, &found)
}

func (o *Options) answer(trial reader.Trial) {
	for _, option := range parser.FileOptionsOf(&o.FileOptions) {
		if value, found := trial[option.Name]; found {
			*option.Value = value
		}
	}
	if trial["x"] != "" {
		o.WKT = ""
	}
	if table, found := trial["table"]; found {
		o.Table = table
		o.ID = "trial" // the name of the table may give no valid id
	}
	if srid, found := trial["srid"]; found {
		o.SRID, _ = strconv.Atoi(srid) // it is a number
	}
}
