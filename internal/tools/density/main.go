// Command density reports lines of Go that do more than one thing. It checks every Go file below the folders in its
// arguments, whatever its build tags, except generated files, test data and hidden folders:
//
//	go run ./density ../..
//
// It exits with 1 if it finds a problem.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

func main() {
	os.Exit(run(os.Args[1:], os.Stderr))
}

// run returns the exit code.
func run(roots []string, out io.Writer) int {
	if len(roots) == 0 {
		fmt.Fprintln(out, "usage: density FOLDER...")
		return 2
	}
	code := 0
	for _, root := range roots {
		reports, err := checkTree(os.DirFS(root))
		if err != nil {
			fmt.Fprintf(out, "%s: %v\n", root, err)
			return 2
		}
		for _, report := range reports {
			fmt.Fprintln(out, report)
			code = 1
		}
	}
	return code
}

// checkTree returns one "file:line:column: message" for each problem.
func checkTree(tree fs.FS) (reports []string, err error) {
	err = fs.WalkDir(tree, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && path != "." && isIgnored(entry.Name()) {
			return fs.SkipDir
		}
		if entry.IsDir() || filepath.Ext(path) != ".go" {
			return nil
		}
		found, err := checkFile(tree, path)
		reports = append(reports, found...)
		return err
	})
	return reports, err
}

func isIgnored(folder string) bool {
	return folder == "testdata" || strings.HasPrefix(folder, ".")
}

func checkFile(tree fs.FS, path string) (reports []string, err error) {
	source, err := fs.ReadFile(tree, path)
	if err != nil {
		return nil, err
	}
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil || ast.IsGenerated(file) {
		return nil, err
	}
	for node := range ast.Preorder(file) {
		if message := problem(node); message != "" {
			reports = append(reports, fmt.Sprintf("%s: %s", positions.Position(node.Pos()), message))
		}
	}
	return reports, nil
}
