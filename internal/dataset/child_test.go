package dataset

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/test/lib/wait"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

// startSharing returns a cache whose idle child does not time out.
func (l *lab) startSharing() *Cache {
	self, err := os.Executable()
	l.must(err)
	c := l.start(Config{Executable: self})
	c.idle.timeout = time.Hour
	return c
}

func (l *lab) commitCSV(content string) Spec {
	spec := l.commit(content)
	spec.Type = model.TypeCSV
	return spec
}

// padded adds blank lines to a CSV file, so that it is too large for an inline import.
func padded(content string) string { return content + strings.Repeat("\n", inlineCSVBytes) }

// importRow imports a file in a child, and compares its index with the one that this process builds.
func (l *lab) importRow(c *Cache, n int) {
	l.Helper()
	spec := l.commitCSV(padded(fmt.Sprintf("n%d,lon,lat\n%[1]d,7.5,51.5\n", n)))
	got, err := os.ReadFile(l.open(c, spec).Path())
	l.must(err)
	own := &lab{T: l.T, data: l.data, indexes: l.TempDir()}
	want, err := os.ReadFile(own.open(own.start(Config{}), spec).Path())
	l.must(err)
	if !bytes.Equal(got, want) {
		l.Errorf("the index of file %d differs", n)
	}
}

func TestCSVIsImportedInlineOnlyIfFileAndIndexAreSmall(t *testing.T) {
	const table = "lon,lat,name\n7.5,51.5,a\n"
	wideHeader := "lon,lat"
	for i := range 100 {
		wideHeader += fmt.Sprintf(",c%0200d", i)
	}
	for name, test := range map[string]struct {
		content  string
		features int
		inChild  bool
	}{
		"at the limit":              {padded(table)[:inlineCSVBytes], 1, false},
		"above the limit":           {padded(table)[:inlineCSVBytes+1], 1, true},
		"long names and short rows": {wideHeader + strings.Repeat("\n7.5,51.5", 500), 500, true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			c := l.startSharing()
			spec := l.commitCSV(test.content)
			if got := l.open(c, spec).Len(); got != test.features {
				t.Errorf("got %d features, want %d", got, test.features)
			}
			if inChild := c.idle.child != nil; inChild != test.inChild {
				t.Errorf("imported in a child: %t", inChild)
			}
			l.expectOnDisk(spec)
		})
	}
}

func TestSmallImportsShareAChildUntilAFileIsFaulty(t *testing.T) {
	l := newLab(t)
	c := l.startSharing()
	l.importRow(c, 1)
	first := c.idle.child
	l.importRow(c, 2)
	if first == nil || c.idle.child != first {
		t.Fatal("the second file got another child")
	}
	if err := c.Import(t.Context(), l.commitCSV(padded("no,coordinates\na,b\n")), nil); !errors.Is(err, ErrInvalid) {
		t.Errorf("got %v, want ErrInvalid", err)
	}
	if c.idle.child != nil || first.process.State() == nil {
		t.Error("the child outlives a faulty file")
	}
}

func TestFileIsRetriedAloneIfASharedChildExits(t *testing.T) {
	for name, end := range map[string]func(*child) error{
		"killed":  func(c *child) error { return c.process.Kill() },
		"failing": func(c *child) error { return c.jobs.Encode("no job") }, // a child of its own would not be retried
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			c := l.startSharing()
			l.importRow(c, 1)
			l.must(end(c.idle.child))
			l.importRow(c, 2)
			if c.idle.child != nil {
				t.Error("the child of the retry is shared")
			}
		})
	}
}

func TestIdleChildExits(t *testing.T) {
	for name, end := range map[string]func(*Cache){
		"at Close": (*Cache).Close,
		"at its timeout": func(c *Cache) {
			c.idle.expiry.Reset(0)
			wait.Done(t, c.idle.held.Wait)
		},
	} {
		l := newLab(t)
		c := l.startSharing()
		l.importRow(c, 1)
		process := c.idle.child.process
		end(c)
		if state := process.State(); state == nil || c.idle.take() != nil {
			t.Errorf("%s: %v", name, state)
		}
	}
}

func TestChildIsStartedInAdvanceOnlyAfterACommitThatNeededOne(t *testing.T) {
	l := newLab(t)
	c := l.startSharing()
	l.importRow(c, 1)
	c.idle.take().stop()
	c.ExpectCommit()
	early := c.idle.take()
	if early == nil {
		t.Fatal("no child was started")
	}
	early.stop()
	c.ExpectCommit()
	if c.idle.take() != nil {
		t.Error("a child was started after a commit without imports")
	}
}

func TestSheetsOfALargeWorkbookShareAChild(t *testing.T) {
	l := newLab(t)
	c := l.startSharing()
	rows := [][]any{{"lon", "lat"}, {7.5, 51.5}}
	parts := workbook.Book{Sheets: []workbook.Sheet{{Name: "A", Rows: rows}, {Name: "B", Rows: rows}}}.Parts()
	photo := make([]byte, smallBytes)
	_, _ = rand.Read(photo) // it never fails
	parts["xl/media/image1.png"] = string(photo)
	spec := l.commit(string(workbook.Pack(parts)))
	spec.Type = fileformat.Excel
	spec.Dialect = model.NewestDialect
	var children []*child
	for _, spec.Table = range []string{"A", "B"} {
		l.open(c, spec)
		children = append(children, c.idle.child)
	}
	if children[0] == nil || children[0] != children[1] {
		t.Error("the second sheet got another child, which has to parse the texts again")
	}
}
