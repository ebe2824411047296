package test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// hashCall matches the functions that compute a digest. hash/maphash is missing, because its results die with the
	// process.
	hashCall = regexp.MustCompile(`^((sha1|sha256|sha512|md5|fnv|crc32|crc64)\.(New|Sum|Checksum)\w*` +
		`|(\w+\.)?[dD]igest(With)?)$`)
	// tableFunction leaves out white space and control characters, which Unicode no longer changes.
	tableFunction = regexp.MustCompile(`^((strings|bytes)\.To(Lower|Upper|Title)(Special)?` +
		`|unicode\.(To\w*|SimpleFold|IsPrint|IsGraphic)` +
		`|strconv\.((Append)?Quote(Rune)?(ToGraphic)?|IsPrint|IsGraphic))$`)
	// tableVerb matches %q and %#v, but not %+q, which escapes everything outside ASCII.
	tableVerb = regexp.MustCompile(`%[-#\d.*\[\]]*q|%[-+\d]*#[-+\d.*\[\]]*v`)
)

// digestInputs are the files that hash nothing themselves, but build text that is hashed elsewhere.
var digestInputs = []string{
	"internal/model/grants.go",
	"internal/model/model.go",
	"internal/syntax/cqltext/terms.go",
}

// unhashedTableUses are the functions whose use of Go's tables reaches no stored digest, each with the reason.
var unhashedTableUses = map[string]string{
	"internal/syntax/cqltext/terms.go newTerm strings.ToUpper":              "only keywords, functions and numbers",
	"api/webhook/handler.go believed %q":                                    "a message",
	"cluster/internal/applier/skip.go parseSkip strings.ToLower":            "hexadecimal digits",
	"cmd/honua/internal/clusterapply/inspect.go platformOf strings.ToLower": "the name of an operating system",
}

// A digest that is stored, or compared between nodes, must not change with the Go release that built the binary.
// Package fsm has a stricter test of its own.
func TestDigestsUseNoUnicodeTablesOfGo(t *testing.T) {
	unseen := maps.Clone(unhashedTableUses)
	inputs := 0
	err := filepath.WalkDir("..", func(name string, _ fs.DirEntry, err error) error {
		relative := strings.TrimPrefix(filepath.ToSlash(name), "../")
		skipped := strings.HasPrefix(relative, "test/") || strings.HasPrefix(relative, "fsm/")
		if err != nil || skipped || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		hashes, uses := scanForDigests(t, name, nil)
		if slices.Contains(digestInputs, relative) {
			inputs++
		} else if !hashes {
			return nil
		}
		for _, use := range uses {
			key := relative + " " + use
			delete(unseen, key)
			if unhashedTableUses[key] == "" {
				t.Errorf("%s: use internal/syntax/pinned, or say in unhashedTableUses why no digest depends on it", key)
			}
		}
		return nil
	})
	if err != nil || inputs != len(digestInputs) || len(unseen) > 0 {
		t.Fatalf("found %d of the digestInputs, and none of these uses: %v; %v", inputs, unseen, err)
	}
}

// scanForDigests reports whether a file computes a digest, and returns its uses of Go's tables outside errors, such as
// "newTerm strconv.Quote".
func scanForDigests(t *testing.T, path string, source any) (hashes bool, uses []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	ast.PreorderStack(file, nil, func(node ast.Node, parents []ast.Node) bool {
		use := ""
		switch n := node.(type) {
		case *ast.CallExpr:
			name := types.ExprString(n.Fun)
			if name == "fmt.Errorf" {
				return false
			}
			isGetter := strings.HasSuffix(name, ".Digest") && len(n.Args) == 0
			hashes = hashes || (hashCall.MatchString(name) && !isGetter)
		case *ast.SelectorExpr:
			use = tableFunction.FindString(types.ExprString(n))
		case *ast.BasicLit:
			use = tableVerb.FindString(n.Value)
		}
		if use == "" {
			return true
		}
		if function, ok := parents[1].(*ast.FuncDecl); ok {
			use = function.Name.Name + " " + use
		}
		uses = append(uses, use)
		return true
	})
	return hashes, uses
}

func TestScanFindsDigestsAndUnicodeTables(t *testing.T) {
	for _, test := range []struct {
		body   string
		hashes bool
		uses   []string
	}{
		{`sha256.Sum256(strconv.AppendQuote(nil, s))`, true, []string{"f strconv.AppendQuote"}},
		{`planning.Digest(strings.ToLower(s))`, true, []string{"f strings.ToLower"}},
		{`fmt.Fprintf(fnv.New64a(), "%.9q", s)`, true, []string{"f %.9q"}},
		{`Digest(fmt.Appendf(nil, "%#v", s))`, true, []string{"f %#v"}},
		{`sha256.Sum256(fmt.Appendf(nil, "%+q", pinned.Current.Lower(s)))`, true, nil},
		{`fmt.Errorf("%q", catalog.Digest()); catalog.Digest()`, false, nil},
	} {
		hashes, uses := scanForDigests(t, "p.go", "package p\nfunc f() {"+test.body+"}")
		if hashes != test.hashes || !slices.Equal(uses, test.uses) {
			t.Errorf("%s: hashes: %t, uses: %q", test.body, hashes, uses)
		}
	}
}
