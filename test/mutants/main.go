package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"runtime"
	"slices"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	left, err := run(ctx, os.Stdout, os.Args[1:])
	stop()
	switch {
	case err != nil:
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	case left > 0:
		os.Exit(1)
	}
}

// run returns how many removed checks no test notices.
func run(ctx context.Context, out io.Writer, args []string) (left int, err error) {
	flags := flag.NewFlagSet("mutants", flag.ContinueOnError)
	since := flags.String("since", "", "try only the checks in lines that were changed since this commit")
	list := flags.String("accepted", "test/mutants/accepted.txt", "the checks that no test has to notice, with their reasons")
	only := flags.String("run", "", "try only the checks whose line in the list matches this regular expression")
	tests := flags.String("tests", everyTest, "use only the tests whose names match this regular expression, because a package has slow ones")
	workers := flags.Int("p", runtime.NumCPU(), "how many test programs run at once")
	size := flags.Int("sample", 0, "try only so many checks, drawn at random from all packages")
	seed := flags.Uint64("seed", 1, "decides which checks are in the sample")
	if err := flags.Parse(args); err != nil {
		return 0, err
	}
	wanted, err := regexp.Compile(*only)
	if err != nil {
		return 0, err
	}
	known, err := readAccepted(*list)
	if err != nil {
		return 0, err
	}
	patterns := flags.Args()
	var touched lines
	if *since != "" {
		touched, err = changedSince(ctx, *since)
		if err != nil {
			return 0, err
		}
		if len(patterns) == 0 {
			patterns, err = touched.modulePackages(ctx)
			if err != nil {
				return 0, err
			}
		}
	}
	if len(patterns) == 0 {
		fmt.Fprintln(out, "no package to try")
		return 0, nil
	}
	packages, err := listPackages(ctx, patterns)
	if err != nil {
		return 0, err
	}
	chosen := choice{touched: touched, wanted: wanted, known: known, tests: *tests, workers: *workers}
	if *size > 0 {
		chosen.drawn, err = chosen.sample(packages, *size, *seed)
		if err != nil {
			return 0, err
		}
	}
	for _, p := range packages {
		n, err := chosen.try(ctx, out, p)
		if err != nil {
			return left, err
		}
		left += n
	}
	return left, nil
}

const everyTest = "."

// choice says which checks are tried, and with which tests.
type choice struct {
	touched lines
	wanted  *regexp.Regexp
	known   accepted
	tests   string
	workers int
	drawn   map[check]bool // the sample; nil without one
}

// among returns those of the checks that are to be tried.
func (o choice) among(checks []check) []check {
	if o.touched != nil {
		checks = o.touched.in(checks)
	}
	return slices.DeleteFunc(slices.Clone(checks), func(c check) bool { return !o.wanted.MatchString(c.String()) || (o.drawn != nil && !o.drawn[c]) })
}

// try removes the checks of one package, and returns how many no test notices.
func (o choice) try(ctx context.Context, out io.Writer, p pkg) (int, error) {
	begun := time.Now()
	all, changed, err := find(p)
	if err != nil {
		return 0, err
	}
	checks := o.among(all)
	if len(checks) == 0 {
		return 0, nil
	}
	testers, err := testersOf(ctx, p)
	if err != nil {
		return 0, err
	}
	missed := checks
	for i := 0; i < len(testers) && len(missed) > 0; i++ {
		report := func(c check, reached int) {
			if !o.known.has(c) && i == len(testers)-1 {
				fmt.Fprintf(out, "  %s (reached by %d tests)\n", c, reached)
			}
		}
		missed, err = o.tryWith(ctx, out, testers[i], p, changed, len(all), missed, report)
		if err != nil {
			return 0, err
		}
	}
	left, stale := o.known.split(p, all, missed)
	if len(checks) < len(all) || o.tests != everyTest {
		stale = nil // only some of the checks were tried, or not with all tests
	}
	fmt.Fprintf(out, "%s: %d of %d removed checks are noticed, %d are accepted, in %s\n",
		p.relative(""), len(checks)-len(missed), len(checks), len(missed)-len(left), time.Since(begun).Round(time.Second))
	slices.Sort(stale)
	if len(left) > 0 {
		fmt.Fprintln(out, "  write a test in which only this check decides, or give the reason in test/mutants/accepted.txt, with FILE:FUNCTION: CONDITION below it")
	}
	for _, line := range stale {
		fmt.Fprintf(out, "  remove from the accepted: %s\n", line)
	}
	return len(left) + len(stale), ctx.Err()
}

// tryWith returns those of the checks of a package whose absence the tests of one package do not notice.
func (o choice) tryWith(ctx context.Context, out io.Writer, tester, p pkg, changed map[string][]byte, all int, checks []check, report func(check, int)) ([]check, error) {
	built, err := build(ctx, tester, p, all, changed)
	if built != nil {
		defer func() {
			if err := built.remove(); err != nil {
				fmt.Fprintln(out, err)
			}
		}()
	}
	if err != nil {
		return nil, err
	}
	t := &trial{program: built, workers: o.workers}
	if err := t.baseline(ctx, o.tests, func(problem string) { fmt.Fprintln(out, problem) }); err != nil {
		return nil, err
	}
	missed := t.missed(ctx, checks, func(c check) { report(c, len(t.reaching[c.number])) })
	return missed, ctx.Err() // after an interruption, nobody knows of the rest
}
