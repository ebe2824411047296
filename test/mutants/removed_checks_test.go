//go:build bulk

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const module = "module example.com/shop\n\ngo 1.27\n"

// Each function has one check that the tests notice, and one that they do not.
const source = `package shop

import "errors"

type order struct {
	owner  string
	items  []int
	hidden bool
}

func check(o order) error {
	if o.owner == "" || len(o.items) == 0 {
		return errors.New("incomplete")
	}
	for _, item := range o.items {
		if item < 0 {
			return errors.New("bad item")
		}
	}
	return nil
}

func accept(o order) error {
	if err := check(o); err != nil {
		return err
	}
	return nil
}

func visible(orders []order, to string) (found []order) {
	for _, o := range orders {
		if o.hidden {
			continue
		}
		if !may(o, to) {
			continue
		}
		found = append(found, o)
	}
	return found
}

func may(o order, who string) bool { return who != "" && o.owner == who }

func copied(o order, sealed, late bool) order {
	c := order{owner: o.owner, items: o.items}
	c.hidden = sealed || late
	c.owner += ""
	return c
}
`

const tests = `package shop

import "testing"

func TestAccept(t *testing.T) {
	if accept(order{items: []int{1}}) == nil || accept(order{owner: "a", items: []int{-1}}) == nil {
		t.Error("accepted")
	}
	if accept(order{owner: "a", items: []int{1, 2}}) != nil {
		t.Error("refused")
	}
}

func TestCopied(t *testing.T) {
	if c := copied(order{owner: "a"}, true, false); c.owner != "a" || !c.hidden {
		t.Error(c)
	}
}

func TestVisible(t *testing.T) {
	orders := []order{{owner: "a"}, {owner: "b"}}
	if n := len(visible(orders, "a")); n != 1 {
		t.Error(n)
	}
}
`

func TestRemovedChecks(t *testing.T) {
	dir := t.TempDir()
	write := func(name, content string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("go.mod", module)
	write("shop.go", source)
	write("shop_test.go", tests)
	write("accepted.txt", "# reasons\nNothing is hidden yet.\n  shop.go:visible: o.*\n")
	t.Chdir(dir)
	var out strings.Builder
	left, err := run(t.Context(), &out, []string{"-accepted", "accepted.txt", "-p", "1", "."})
	if err != nil {
		t.Fatal(err)
	}
	for _, missed := range []string{
		"check: never true: len(o.items) == 0 (reached by 0 tests)",
		"check: only the first item: range o.items (reached by 1 tests)",
		"copied: not set: items: o.items", "copied: never true: late", `copied: dropped: c.owner += ""`,
		`may: always true: who != "" (reached by 0 tests)`,
	} {
		if !strings.Contains(out.String(), missed) {
			t.Errorf("the list lacks %q", missed)
		}
	}
	if left != 6 || !strings.Contains(out.String(), "9 of 16 removed checks are noticed, 1 are accepted") {
		t.Errorf("%d are left:\n%s", left, out.String())
	}
	out.Reset()
	if left, err := run(t.Context(), &out, []string{"-accepted", "accepted.txt", "-p", "1", "-run", "accept", "-tests", "none", "."}); err != nil || left != 1 || !strings.Contains(out.String(), "accept: never true: check(o) != nil") {
		t.Errorf("the check of another function's error does not name it, %v:\n%s", err, out.String())
	}
	out.Reset()
	if left, err := run(t.Context(), &out, []string{"-accepted", "accepted.txt", "-p", "1", "-run", "visible", "."}); err != nil || left != 0 || !strings.Contains(out.String(), "2 of 3 removed checks are noticed, 1 are accepted") {
		t.Errorf("of one function %d are left, %v:\n%s", left, err, out.String())
	}
	out.Reset()
	if left, err := run(t.Context(), &out, []string{"-accepted", "accepted.txt", "-p", "1", "-run", "copied", "-sample", "4", "-tests", "none", "."}); err != nil || left != 4 {
		t.Errorf("of a sample of four without any test, %d are left, %v:\n%s", left, err, out.String())
	}
	write("accepted.txt", "Nobody has such items.\n  shop.go:check: item < 0\n  shop.go:gone: true\n")
	out.Reset()
	if _, err := run(t.Context(), &out, []string{"-accepted", "accepted.txt", "-p", "1", "."}); err != nil {
		t.Fatal(err)
	}
	for _, stale := range []string{"item < 0: a test notices it now", "gone: true: there is no such check any more"} {
		if !strings.Contains(out.String(), stale) {
			t.Errorf("it does not say %q:\n%s", stale, out.String())
		}
	}
}
