package filediff

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/layeredit"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// comparison is the work on one table of a pair.
type comparison struct {
	*run
	pair
	options Options
	// isMeant means that the options are certainly meant for this file.
	isMeant bool
	// hasSeveral means that the file has several tables, and addsTables that one of them is new.
	hasSeveral, addsTables bool
	// newLists means that the tables of the new version could be listed.
	newLists bool
	// notes are warnings about the whole file, which its first table gets.
	notes []string
	// rest collects the file content that belongs to no feature. All tables of a file share one fileRemainder.
	rest *fileRemainder

	before, after *side
	file          *File
}

func (c *comparison) warn(message string) { c.file.Warnings = append(c.file.Warnings, message) }

// compareTable adds one table to the report.
func (c *comparison) compareTable(ctx context.Context, old, next *staged, table tablePair) {
	indexes := old.workspace.newCache(old.size() + next.size())
	defer indexes.Close()
	c.before = &side{staged: old, indexes: indexes, table: table.old}
	c.after = &side{staged: next, indexes: indexes, table: table.next}
	defer c.before.close()
	defer c.after.close()
	c.file = newFile(c.pair)
	c.file.Warnings = slices.Clone(c.notes)
	if c.hasSeveral {
		c.file.Table = strings.ToValidUTF8(table.name(), "\ufffd")
	}
	if !table.hasOld {
		c.findTable(ctx, c.before, table.next, statusAdded)
	}
	if !table.hasNext {
		c.findTable(ctx, c.after, table.old, statusRemoved)
	}
	c.read(ctx)
	c.noteUnreadable()
	if !c.isMapData() {
		c.leaveOut()
		return
	}
	c.report.Files = append(c.report.Files, c.file)
	c.rest.addTable(c.before, c.after)
	c.file.AlsoChanged = c.renaming(table)
	if err := c.compare(ctx); err != nil {
		c.file.Error = err.Error()
	}
}

// findTable looks for a table that only the other version lists. If this version lacks it indeed, the table gets a status.
func (c *comparison) findTable(ctx context.Context, s *side, name, status string) {
	if !s.exists() {
		return
	}
	// A list is not recognized as records if it is empty, or has lost its coordinates.
	if s.format(c.options) == fileformat.JSON {
		s.table = name
		s.read(ctx, c.options.Options)
		if s.err == nil || errors.Is(s.err, reader.ErrNoGeometry) {
			return
		}
	}
	*s = side{staged: &staged{}}
	c.file.Status = status
	c.file.tableOnly = true
}

// read imports both sides in the way in which one layer would read them.
func (c *comparison) read(ctx context.Context) {
	before := c.before
	after := c.after
	before.read(ctx, c.options.Options)
	after.read(ctx, c.options.Options)
	if before.index != nil || after.index != nil || !c.isMeant {
		c.retry(ctx, before, layeredit.Options{}, "the old file is read without the flags, which do not fit it")
		c.retry(ctx, after, layeredit.Options{}, "the new file is read without the flags, which do not fit it")
	}
	// A job has no options for each file, and any encoding shows which values change.
	if before.index == nil && after.index == nil && !c.named && c.options.Encoding == "" {
		anyBytes := c.options.Options
		anyBytes.Encoding = "macintosh" // it has a character for each byte
		c.retry(ctx, before, anyBytes, "the old file is read byte by byte, so its letters look wrong")
		c.retry(ctx, after, anyBytes, "the new file is read byte by byte, so its letters look wrong")
	}
	c.readAlike(ctx)
	if before.index == nil || after.index == nil {
		return
	}
	key := cmp.Or(before.layer.IDColumn, layeredit.IDColumnOf(before.index, c.old.name(), before.table))
	if _, kept := after.column(key); !kept {
		key = ""
	}
	before.layer.IDColumn = key
	after.layer.IDColumn = key
	before.readStringsLike(ctx, after)
	after.readStringsLike(ctx, before)
}

// retry reads a side that failed with other options. If they work, the table gets a warning with the first error.
func (c *comparison) retry(ctx context.Context, s *side, options layeredit.Options, warning string) {
	if s.err == nil {
		return
	}
	again := *s
	again.read(ctx, options) // if the options make no difference, the cache returns the same error
	if again.err == nil {
		c.warn(fmt.Sprintf("%s: %v", warning, s.err))
		*s = again
	}
}

// isMapData reports whether the table has features, or is meant to.
func (c *comparison) isMapData() bool {
	sides := []*side{c.before, c.after}
	if slices.ContainsFunc(sides, func(s *side) bool { return s.hasFeatures() || s.isBroken() || s.machineFailed }) {
		return true
	}
	isReadable := c.before.err == nil && c.after.err == nil
	return c.named && (isReadable || c.options.Type != "" || c.mayBeMapData())
}

func (c *comparison) mayBeMapData() bool {
	isEmpty := c.before.size()+c.after.size() == 0
	return !isEmpty && (isTable(c.name()) || otherFormatAdvice(c.name()) != "" || max(c.before.hint(), c.after.hint()) > noHint)
}

// leaveOut reports a table in which no features were found.
func (c *comparison) leaveOut() {
	if !c.named && !c.mayBeMapData() {
		c.report.leaveUnexamined(c.name())
		return
	}
	reason := cmp.Or(c.after.err, c.before.err, errors.New("no features are recognized in it"))
	c.report.skip(c.name(), c.file.Table, reason.Error())
}

func (c *comparison) compare(ctx context.Context) error {
	switch {
	case c.after.err != nil:
		c.file.Unreadable = "new"
		return c.after.err
	case c.before.machineFailed:
		c.file.Unreadable = "old"
		return fmt.Errorf("the old file cannot be read: %w", c.before.err)
	case c.before.err != nil: // the change repairs the file, or removes it
		c.file.Unreadable = "old"
		c.warn(fmt.Sprintf("the old version cannot be read: %v", c.before.err))
	}
	if err := c.limitColumns(); err != nil {
		return err
	}
	c.addNewWarnings()
	counters := c.rowNumberColumns()
	ignored := slices.Concat(counters, c.coordinateMembers())
	return compare.WithReviewIgnoring(ctx, c.before.forReview(), c.after.forReview(), ignored, func(review *compare.Review) error {
		c.describe(ctx, review, counters)
		if !c.hasSeveral && c.file.Unreadable == "" {
			c.small.add(c.file, c.before, c.after)
		}
		if c.visit != nil && c.file.Differs {
			c.fatal = c.visit(c.file, review, c.remaining+1)
		}
		return nil
	})
}

// limitColumns applies the option Columns.
func (c *comparison) limitColumns() error {
	for _, typed := range c.options.Columns {
		name := norm.NFC.String(typed)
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

// addNewWarnings reports the warnings that the new file introduces or makes worse, and the columns that were not read.
func (c *comparison) addNewWarnings() {
	earlier := c.before.warnings()
	for _, is := range c.after.warnings() {
		existed := slices.ContainsFunc(earlier, func(was geo.Finding) bool {
			return cmp.Or(was.Topic, was.Message) == cmp.Or(is.Topic, is.Message) && was.Count >= is.Count
		})
		code, _, _ := strings.Cut(is.Topic, " ")
		switch {
		case code == reader.CodeColumnLeftOut && len(c.options.Columns) == 0:
			c.report.skip(c.name(), c.file.Table, is.Message)
		case code == "no_geometries" && c.after.source.Type == fileformat.GeoPackage: // it is a table of attributes
		case !existed:
			c.warn(is.Message)
		}
	}
}
