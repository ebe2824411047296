package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// trial is a program, and what its tests reach.
type trial struct {
	*program
	workers int
	took    map[string]time.Duration
	// reaching are the tests that reach each check, the fastest first.
	reaching map[int][]string
}

// baseline runs each test that matches a regular expression alone, with all checks in place. It reports those that fail,
// and does not use them afterwards.
func (t *trial) baseline(ctx context.Context, only string, report func(problem string)) error {
	tests, err := t.tests(ctx, only)
	if err != nil {
		return err
	}
	t.took = map[string]time.Duration{}
	t.reaching = map[int][]string{}
	var mu sync.Mutex
	t.each(len(tests), func(i int) {
		record := filepath.Join(t.scratch, "reached-"+strconv.Itoa(i))
		took, failure := t.run(ctx, tests[i:i+1], 10*time.Minute, recordVariable+"="+record)
		reached, _ := os.ReadFile(record) // a test that reaches nothing writes no file
		mu.Lock()
		defer mu.Unlock()
		if failure != "" {
			report(fmt.Sprintf("%s is not used, because it fails while every check is in place: %s", tests[i], failure))
			return
		}
		t.took[tests[i]] = took
		for line := range strings.FieldsSeq(string(reached)) {
			if n, err := strconv.Atoi(line); err == nil && !slices.Contains(t.reaching[n], tests[i]) {
				t.reaching[n] = append(t.reaching[n], tests[i])
			}
		}
	})
	for _, reaching := range t.reaching {
		slices.SortFunc(reaching, func(a, b string) int { return cmp.Or(cmp.Compare(t.took[a], t.took[b]), cmp.Compare(a, b)) })
	}
	return ctx.Err()
}

// missed returns the checks whose absence no test notices. It reports each as soon as it is found, because a package with
// slow tests takes long, and begins with those that no test reaches, because they take no time.
func (t *trial) missed(ctx context.Context, checks []check, report func(check)) []check {
	checks = slices.Clone(checks)
	slices.SortStableFunc(checks, func(a, b check) int { return min(len(t.reaching[a.number]), 1) - min(len(t.reaching[b.number]), 1) })
	var mu sync.Mutex
	var missed []check
	t.each(len(checks), func(i int) {
		if t.caught(ctx, checks[i].number) || ctx.Err() != nil {
			return
		}
		mu.Lock()
		defer mu.Unlock()
		missed = append(missed, checks[i])
		report(checks[i])
	})
	return missed
}

// caught removes one check. It runs the fastest tests first, because the first test notices most of them.
func (t *trial) caught(ctx context.Context, number int) bool {
	for tests := range batches(t.reaching[number]) {
		limit := 10 * time.Second
		for _, test := range tests {
			limit += 5 * t.took[test]
		}
		if _, failure := t.run(ctx, tests, limit, removeVariable+"="+strconv.Itoa(number)); failure != "" {
			return true
		}
	}
	return false
}

// batches yields one test, then twice as many, and so on.
func batches(tests []string) func(func([]string) bool) {
	return func(yield func([]string) bool) {
		for size := 1; len(tests) > 0; size *= 2 {
			n := min(size, len(tests))
			if !yield(tests[:n]) {
				return
			}
			tests = tests[n:]
		}
	}
}

// each calls do for 0 to n-1, on all workers.
func (t *trial) each(n int, do func(int)) {
	next := make(chan int)
	var done sync.WaitGroup
	for range t.workers {
		done.Go(func() {
			for i := range next {
				do(i)
			}
		})
	}
	for i := range n {
		next <- i
	}
	close(next)
	done.Wait()
}
