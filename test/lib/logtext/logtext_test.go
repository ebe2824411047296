package logtext

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestProductLogsEveryText(t *testing.T) {
	var logged []string
	for _, files := range productPackages(t) {
		logged = append(logged, loggedLiterals(files...)...)
	}
	texts := constants(parse(t, "logtext.go", nil))
	if len(texts) == 0 {
		t.Fatal("logtext.go has no constants")
	}
	for name, text := range texts {
		if !slices.Contains(logged, text) {
			t.Errorf("the product no longer logs %s: update logtext.%s", text, name)
		}
	}
}

func TestOnlyArgumentsOfLoggersCount(t *testing.T) {
	file := parse(t, "example.go", `package example
		const used, unused = "a constant", "an unused constant"
		var errHalted = errors.New("an error")
		func run() {
			// log.Info("a comment")
			log.Info("a literal", "a key", value)
			n.log.WarnContext(ctx, used)
		}`)
	want := []string{`"a literal"`, `"a key"`, `"a constant"`}
	if got := loggedLiterals(file); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// productPackages parses the module without its tests, and returns the files of each folder.
func productPackages(t *testing.T) map[string][]*ast.File {
	t.Helper()
	const root = "../../.."
	packages := map[string][]*ast.File{}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == root {
			return err
		}
		name := entry.Name()
		if entry.IsDir() && (name == "test" || name == "testdata" || strings.HasPrefix(name, ".")) {
			return fs.SkipDir
		}
		if strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") {
			folder := filepath.Dir(path)
			packages[folder] = append(packages[folder], parse(t, path, nil))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return packages
}

func parse(t *testing.T, path string, source any) *ast.File {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// constants maps each name that is declared with a literal to that literal, including its quotes.
func constants(files ...*ast.File) map[string]string {
	literals := map[string]string{}
	for _, spec := range nodesOf[*ast.ValueSpec](files) {
		for i, value := range spec.Values {
			if literal, ok := value.(*ast.BasicLit); ok {
				literals[spec.Names[i].Name] = literal.Value
			}
		}
	}
	return literals
}

// loggedLiterals returns the literals that a package passes to a logger, directly or as constants.
func loggedLiterals(files ...*ast.File) (logged []string) {
	levels := []string{"Debug", "Info", "Warn", "Error"}
	declared := constants(files...)
	for _, call := range nodesOf[*ast.CallExpr](files) {
		method, ok := call.Fun.(*ast.SelectorExpr)
		if !ok || !slices.Contains(levels, strings.TrimSuffix(method.Sel.Name, "Context")) {
			continue
		}
		for _, argument := range call.Args {
			switch argument := argument.(type) {
			case *ast.BasicLit:
				logged = append(logged, argument.Value)
			case *ast.Ident:
				if literal, ok := declared[argument.Name]; ok {
					logged = append(logged, literal)
				}
			}
		}
	}
	return logged
}

func nodesOf[T ast.Node](files []*ast.File) (nodes []T) {
	for _, file := range files {
		for node := range ast.Preorder(file) {
			if match, ok := node.(T); ok {
				nodes = append(nodes, match)
			}
		}
	}
	return nodes
}
