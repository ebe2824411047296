package filediff

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/layeredit"
	"github.com/honua-io/honua-gitops/internal/fileformat"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/reconciler/registry/compare"
)

// Visitor gets the features of each file that differs. remaining counts this file and those that may follow it.
type Visitor func(file *File, review *compare.Review, remaining int) error

// Compare compares the files one at a time. One that cannot be read is in the report with the cause. visit may be nil.
func (s *Selection) Compare(ctx context.Context, options layeredit.Options, visit Visitor) (*Report, error) {
	if _, err := layeredit.SourceOf(cmp.Or(options.Type, fileformat.CSV), options.FileOptions); err != nil {
		return nil, fmt.Errorf("--%w", err)
	}
	report := &Report{From: s.From, To: s.To, Files: []*File{}, Skipped: []Skipped{}}
	for i, p := range s.pairs {
		c := &comparison{pair: p, options: options, file: newFile(p), alone: len(s.pairs) == 1}
		err := c.run(ctx, func(review *compare.Review) error {
			c.file.describe(review, c.before.hasIDs() || c.after.hasIDs())
			if visit == nil || !c.file.Differs {
				return nil
			}
			return visit(c.file, review, len(s.pairs)-i)
		})
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err != nil {
			c.file.Error = err.Error()
		}
		if c.skip != "" {
			report.Skipped = append(report.Skipped, Skipped{Path: p.name(), Reason: c.skip, routine: c.routine})
		} else {
			report.Files = append(report.Files, c.file)
		}
	}
	return report, nil
}

// comparison is the work on one pair.
type comparison struct {
	pair
	options layeredit.Options
	// alone means that there is no other pair for which the options could be meant.
	alone bool

	before, after *side
	file          *File
	// routine means that the file is skipped, and that nobody expects features in it.
	routine bool
}

func (c *comparison) run(ctx context.Context, use func(*compare.Review) error) error {
	if c.skip != "" {
		return nil
	}
	w, err := newWorkspace()
	if err != nil {
		return err
	}
	defer w.close()
	c.before, err = w.stage(ctx, c.old)
	if err != nil {
		return err
	}
	defer c.before.close()
	c.after, err = w.stage(ctx, c.next)
	if err != nil {
		return err
	}
	defer c.after.close()
	c.read(ctx)
	if err := c.failure(); err != nil || c.skip != "" {
		return err
	}
	if err := c.limitColumns(); err != nil {
		return err
	}
	c.addNewWarnings()
	return compare.WithReview(ctx, c.before.forReview(), c.after.forReview(), use)
}

// read imports both sides in the way in which one layer would read them.
func (c *comparison) read(ctx context.Context) {
	before, after := c.before, c.after
	if len(before.files) > 0 && before.files[0].Size == 0 { // a placeholder gets its first features
		before.files = nil
	}
	if before.sourceType == "" && before.advice == "" { // such as stops.csv.bak, or a pipe
		before.sourceType = after.sourceType
	}
	before.read(ctx, c.options)
	after.read(ctx, c.options)
	fits := func(s *side) bool { return s.index != nil && s.err == nil }
	if fits(before) || fits(after) || (!c.alone && !c.named) {
		c.retryWithoutOptions(ctx, before, "old")
		c.retryWithoutOptions(ctx, after, "new")
	}
	if !fits(before) || !fits(after) {
		return
	}
	key := cmp.Or(before.layer.IDColumn, layeredit.IDColumnOf(before.index, c.old.name()))
	if _, kept := after.column(key); !kept {
		key = ""
	}
	before.layer.IDColumn = key
	after.layer.IDColumn = key
	before.readStringsLike(ctx, after)
	after.readStringsLike(ctx, before)
}

// retryWithoutOptions detects everything about a side that the options do not fit, since they may be meant for another file.
func (c *comparison) retryWithoutOptions(ctx context.Context, s *side, label string) {
	misfit := s.err
	if misfit == nil {
		return
	}
	s.read(ctx, layeredit.Options{}) // without options to leave out, the cache returns the same error
	if s.err != nil {
		s.err = misfit
		return
	}
	c.file.Warnings = append(c.file.Warnings, fmt.Sprintf("the %s file is read without the flags, which do not fit it: %v", label, misfit))
}

// failure returns why a side cannot be read. If neither side seems to be meant to have features, it skips the pair instead.
func (c *comparison) failure() error {
	err := cmp.Or(c.after.err, c.before.err)
	prospect := max(c.before.prospect, c.after.prospect)
	switch {
	case prospect == unlikely && (err == nil || !c.named):
		c.skip = "it has no features"
		c.routine = true
	case err == nil:
	case prospect == unlikely && c.options.Type == "", prospect == possible && !c.named:
		c.skip = err.Error()
	case c.after.err != nil:
		c.file.Unreadable = "new"
		return err
	default:
		c.file.Unreadable = "old"
		return fmt.Errorf("the old file cannot be read: %w", err)
	}
	return nil
}

// limitColumns applies the option Columns.
func (c *comparison) limitColumns() error {
	for _, name := range c.options.Columns {
		was, had := c.before.column(name)
		is, has := c.after.column(name)
		switch {
		case !had && !has:
			return fmt.Errorf("--column: there is no column %q", name)
		case !had:
			was = is
		case !has:
			is = was
		}
		c.before.layer.Properties = append(c.before.layer.Properties, was)
		c.after.layer.Properties = append(c.after.layer.Properties, is)
	}
	return nil
}

// addNewWarnings reports the warnings that the new file introduces or makes worse.
func (c *comparison) addNewWarnings() {
	earlier := c.before.warnings()
	for _, is := range c.after.warnings() {
		existed := slices.ContainsFunc(earlier, func(was geo.Finding) bool {
			return cmp.Or(was.Topic, was.Message) == cmp.Or(is.Topic, is.Message) && was.Count >= is.Count
		})
		if !existed {
			c.file.Warnings = append(c.file.Warnings, is.Message)
		}
	}
}
