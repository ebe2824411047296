// Command crosscheck type-checks the program for other operating systems. It skips the function bodies of dependencies,
// so it takes seconds where a cross-compilation takes minutes.
//
//	crosscheck DIR GOOS...
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
)

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: crosscheck DIR GOOS...")
		os.Exit(2)
	}
	for _, system := range os.Args[2:] {
		if err := check(os.Args[1], system); err != nil {
			fmt.Fprintf(os.Stderr, "GOOS=%s:\n%v\n", system, err)
			os.Exit(1)
		}
	}
}

// listed is a package in the output of go list.
type listed struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string
	Module          struct{ Main bool }
}

type importerFunc func(path string) (*types.Package, error)

func (f importerFunc) Import(path string) (*types.Package, error) { return f(path) }

// check returns the type errors in the command in dir, and in the packages of its module that it imports.
func check(dir, system string) error {
	list := exec.Command("go", "list", "-deps", "-json=ImportPath,Dir,GoFiles,ImportMap,Module", ".")
	list.Dir = dir
	list.Stderr = os.Stderr
	list.Env = append(os.Environ(), "GOOS="+system, "GOARCH=amd64", "CGO_ENABLED=0")
	out, err := list.Output()
	if err != nil {
		return fmt.Errorf("go list: %w", err)
	}
	checked := map[string]*types.Package{}
	var problems []error
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); { // dependencies come first
		var p listed
		if err := decoder.Decode(&p); err != nil {
			return err
		}
		problems = append(problems, checkPackage(p, checked)...)
	}
	return errors.Join(problems...)
}

// checkPackage adds a package to checked, which has all of its imports.
func checkPackage(p listed, checked map[string]*types.Package) (problems []error) {
	if p.ImportPath == "unsafe" {
		checked[p.ImportPath] = types.Unsafe
		return nil
	}
	positions := token.NewFileSet()
	var files []*ast.File
	for _, name := range p.GoFiles {
		file, err := parser.ParseFile(positions, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return []error{err}
		}
		files = append(files, file)
	}
	config := types.Config{
		IgnoreFuncBodies: !p.Module.Main,
		Error:            func(err error) { problems = append(problems, err) },
		Importer: importerFunc(func(path string) (*types.Package, error) {
			if vendored, ok := p.ImportMap[path]; ok {
				path = vendored
			}
			return checked[path], nil
		}),
	}
	checked[p.ImportPath], _ = config.Check(p.ImportPath, positions, files, nil) // Error has collected them
	return problems
}
