// Package pages reads the documentation, for tests that run its commands. The words after the fence of a block name the
// test that runs it. For example, "console production" is run on a cluster with the environment production.
package pages

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Block is a fenced or an indented block of a page.
type Block struct {
	// Page is the file, relative to the root of the module. Line is the line in which the block begins.
	Page string
	Line int
	// Info is the text after the opening fence.
	Info string
	// Text is the content of the block, without the indentation of the fence.
	Text string
	// Indented is set if the block has no fence.
	Indented bool
}

// Place returns the file and the line of the block.
func (b Block) Place() string { return b.Page + ":" + strconv.Itoa(b.Line) }

// Console reports whether the block has commands. mark names the test that runs them.
func (b Block) Console() (mark string, is bool) {
	word, mark, _ := strings.Cut(b.Info, " ")
	return mark, word == "console"
}

// Commands returns the lines after a prompt, with their continuation lines. Other lines are the output of the commands.
func (b Block) Commands() (commands []string) {
	going := false
	for line := range strings.Lines(b.Text) {
		line = strings.TrimRight(line, "\n")
		if command, is := strings.CutPrefix(line, "$ "); is {
			commands = append(commands, command)
			going = true
		} else if going {
			commands[len(commands)-1] += "\n" + line
		}
		going = going && strings.HasSuffix(line, `\`)
	}
	return commands
}

// Root returns the root folder of the module.
func Root(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for ; ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		if dir == filepath.Dir(dir) {
			t.Fatal("there is no go.mod above this test")
		}
	}
}

// Names returns the paths of all pages, relative to the root of the module, and sorted by file name.
func Names(t testing.TB) (names []string) {
	t.Helper()
	root := Root(t)
	err := filepath.WalkDir(root, func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && file != root && (strings.HasPrefix(entry.Name(), ".") || entry.Name() == "dist"):
			return filepath.SkipDir
		case strings.HasSuffix(entry.Name(), ".md"):
			name, err := filepath.Rel(root, file)
			names = append(names, filepath.ToSlash(name))
			return err
		}
		return nil
	})
	if err != nil || !slices.Contains(names, "docs/operations/runbook.md") {
		t.Fatalf("the pages: %v, %v", names, err)
	}
	slices.SortStableFunc(names, func(a, b string) int { return strings.Compare(path.Base(a), path.Base(b)) })
	return names
}

// All returns the blocks of all pages, in their order.
func All(t testing.TB) (blocks []Block) {
	t.Helper()
	for _, page := range Names(t) {
		blocks = append(blocks, Of(t, page)...)
	}
	return blocks
}

// Read returns the text of a page. Its path is relative to the root of the module.
func Read(t testing.TB, page string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(Root(t), filepath.FromSlash(page)))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Of returns the blocks of a page.
func Of(t testing.TB, page string) []Block {
	t.Helper()
	return parse(page, Read(t, page))
}

// Marked returns the blocks of commands with this mark. The test fails if there are none.
func Marked(t testing.TB, mark string) (blocks []Block) {
	t.Helper()
	for _, block := range All(t) {
		if found, is := block.Console(); is && found == mark {
			blocks = append(blocks, block)
		}
	}
	if len(blocks) == 0 {
		t.Fatalf("no page has a block marked console %s", mark)
	}
	return blocks
}

// One returns the block with this info. The test fails unless there is exactly one.
func One(t testing.TB, info string) (block Block) {
	t.Helper()
	for _, b := range All(t) {
		if b.Info != info {
			continue
		}
		if block.Page != "" {
			t.Fatalf("%s is a second block marked %s, beside %s", b.Place(), info, block.Place())
		}
		block = b
	}
	if block.Page == "" {
		t.Fatalf("no page has a block marked %s", info)
	}
	return block
}

var (
	fence    = regexp.MustCompile("^( *)```(.*)$")
	indented = regexp.MustCompile(`^ {4,}\S`)
)

func parse(page, text string) (blocks []Block) {
	var open *Block
	indentation := ""
	blank := true
	for number, line := range strings.Split(text, "\n") {
		m := fence.FindStringSubmatch(line)
		switch {
		case m != nil && open != nil && !open.Indented:
			blocks = append(blocks, *open)
			open = nil
		case m != nil:
			blocks = appendOpen(blocks, open)
			open = &Block{Page: page, Line: number + 1, Info: strings.TrimSpace(m[2])}
			indentation = m[1]
		case open != nil && !open.Indented:
			open.Text += strings.TrimPrefix(line, indentation) + "\n"
		case indented.MatchString(line) && (open != nil || blank):
			if open == nil {
				open = &Block{Page: page, Line: number + 1, Indented: true}
			}
			open.Text += strings.TrimSpace(line) + "\n"
		default:
			blocks = appendOpen(blocks, open)
			open = nil
		}
		blank = strings.TrimSpace(line) == ""
	}
	return appendOpen(blocks, open)
}

func appendOpen(blocks []Block, open *Block) []Block {
	if open == nil {
		return blocks
	}
	return append(blocks, *open)
}
