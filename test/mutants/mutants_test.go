package main

import (
	"testing"
)

func TestChangedLines(t *testing.T) {
	touched := parseDiff(`diff --git fsm/a.go fsm/a.go
--- fsm/a.go
+++ fsm/a.go
@@ -3 +3,2 @@ func f() {
-old
+new
+newer
@@ -10,2 +11,0 @@
-gone
@@ -20 +20 @@
-a
+b
`)
	var lines []int
	for _, c := range touched.in([]check{{file: "fsm/a.go", line: 3}, {file: "fsm/a.go", line: 4}, {file: "fsm/a.go", line: 11}, {file: "fsm/a.go", line: 20}, {file: "b.go", line: 3}}) {
		lines = append(lines, c.line)
	}
	if len(lines) != 3 || lines[2] != 20 {
		t.Errorf("the changed lines are %v", lines)
	}
	if packages := touched.packages(); len(packages) != 1 || packages[0] != "./fsm" {
		t.Errorf("the changed packages are %v", packages)
	}
}

func TestChangesInNestedModulesAreLeftOut(t *testing.T) {
	t.Chdir("../..")
	packages, err := lines{"fsm/a.go": nil, "internal/tools/density/a.go": nil}.modulePackages(t.Context())
	if err != nil || len(packages) != 1 || packages[0] != "./fsm" {
		t.Errorf("the changed packages are %v: %v", packages, err)
	}
}
