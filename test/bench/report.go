package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
)

// figure is one line of results.jsonl.
type figure struct {
	Name string `json:"name"`
	Unit string `json:"unit"`
	summary
	Goal    string      `json:"goal,omitempty"`
	Verdict string      `json:"verdict,omitempty"`
	Gap     string      `json:"gap,omitempty"`
	Load    string      `json:"load"`
	Time    time.Time   `json:"time"`
	Machine environment `json:"machine"`
	Values  []float64   `json:"values"`
	// Release has the last release's values, if the measurement was repeated with it.
	Release summary `json:"release,omitzero"`

	goal goal
}

// results are the figures of one measurement.
type results struct{ figures []figure }

// add records a figure and all its values.
func (r *results) add(name, unit string, g goal, values ...float64) {
	f := figure{
		Name: name, Unit: unit, summary: summarise(values), Goal: g.String(), Load: load(),
		Time: time.Now().UTC().Truncate(time.Second), Values: values, goal: g,
	}
	f.Verdict = g.verdict(f.summary, summary{})
	r.figures = append(r.figures, f)
	fmt.Fprintf(os.Stderr, "  %s: median %s %s, max %s, load %s %s\n", name, number(f.Median), unit, number(f.Max), f.Load, f.Verdict)
}

// needRelease reports whether a verdict depends on the figures of the last release.
func (r *results) needRelease() bool {
	return slices.ContainsFunc(r.figures, func(f figure) bool { return f.Verdict == notCompared })
}

// environment describes the machine and the build of a measurement.
type environment struct {
	Commit string `json:"commit"`
	Go     string `json:"go"`
	CPU    string `json:"cpu"`
	Cores  int    `json:"cores"`
	Kernel string `json:"kernel"`
}

// report collects figures, and writes them to files.
type report struct {
	machine environment
	folder  string
	lines   *os.File
	figures []figure
	out     io.Writer
}

func newReport(ctx context.Context, folder string, out io.Writer) (*report, error) {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return nil, err
	}
	lines, err := os.Create(filepath.Join(folder, "results.jsonl"))
	if err != nil {
		return nil, err
	}
	commit, err := exec.CommandContext(ctx, "git", "describe", "--always", "--dirty", "--abbrev=12").Output()
	if err != nil {
		commit = []byte("unknown")
	}
	return &report{
		folder: folder, lines: lines, out: out,
		machine: environment{
			Commit: strings.TrimSpace(string(commit)), Go: runtime.Version(), CPU: processor(), Cores: runtime.NumCPU(), Kernel: kernel(),
		},
	}, nil
}

// record judges and saves the figures of one measurement. release is empty unless it was repeated with the last release.
func (r *report) record(own, release results) {
	for _, f := range own.figures {
		if i := slices.IndexFunc(release.figures, func(other figure) bool { return other.Name == f.Name }); i >= 0 {
			f.Release = release.figures[i].summary
		}
		f.Machine = r.machine
		f.Verdict = f.goal.verdict(f.summary, f.Release)
		if f.Verdict == knownMiss {
			f.Gap = f.goal.gap
		}
		r.figures = append(r.figures, f)
		// A write error also appears when the file is closed.
		_ = json.NewEncoder(r.lines).Encode(f)
	}
}

// failures returns an error for each figure that fails the run.
func (r *report) failures() error {
	var failures []error
	for _, f := range r.figures {
		if err := f.goal.validate(f.Unit); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", f.Name, err))
		}
		if f.Verdict != "" && f.Verdict != met && f.Verdict != knownMiss {
			failures = append(failures, fmt.Errorf("%s: %s", f.Name, f.Verdict))
		}
	}
	return errors.Join(failures...)
}

func (r *report) close() error {
	if len(r.figures) == 0 {
		return errors.Join(errors.New("nothing was measured"), r.lines.Close())
	}
	return errors.Join(r.lines.Close(), r.writeForBenchstat(), r.printTable(), r.printWorstRatios(), r.failures())
}

// writeForBenchstat writes one line for each value, in the format of `go test -bench`.
func (r *report) writeForBenchstat() error {
	var text strings.Builder
	fmt.Fprintf(&text, "goos: %s\ngoarch: %s\npkg: test/bench\ncpu: %s\n", runtime.GOOS, runtime.GOARCH, r.machine.CPU)
	text.WriteString("Unit per-s better=higher\n")
	for _, f := range r.figures {
		for _, value := range f.Values {
			fmt.Fprintf(&text, "Benchmark%s 1 %s %s\n", strings.ReplaceAll(f.Name, " ", "_"), strconv.FormatFloat(value, 'f', -1, 64), f.Unit)
		}
	}
	return os.WriteFile(filepath.Join(r.folder, "results.txt"), []byte(text.String()), 0o644)
}

func (r *report) printTable() error {
	m := r.machine
	fmt.Fprintf(r.out, "%s, %s, %d × %s, Linux %s\n\n", m.Commit, m.Go, m.Cores, m.CPU, m.Kernel)
	table := tabwriter.NewWriter(r.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "figure\tunit\tn\tmedian\tp90\tmax\t"+lastRelease+"\tgoal\t\tload")
	for _, f := range r.figures {
		release := ""
		if f.Release.N > 0 {
			release = number(f.Release.Median)
		}
		fmt.Fprintf(table, "%s\t%s\t%d\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n",
			f.Name, f.Unit, f.N, number(f.Median), number(f.P90), number(f.Max), release, f.Goal, f.Verdict, f.Load)
	}
	for _, f := range r.figures {
		if f.Gap != "" {
			fmt.Fprintf(table, "\n%s is a known miss: %s.\n", f.Name, f.Gap)
		}
	}
	return table.Flush()
}

// printWorstRatios lists the ten ratios that are farthest above their limits, or nearest to them.
func (r *report) printWorstRatios() error {
	const count = 10
	ratios := slices.DeleteFunc(slices.Clone(r.figures), func(f figure) bool { return f.Unit != "times" || f.goal.limit == 0 })
	if len(ratios) == 0 {
		return nil
	}
	slices.SortStableFunc(ratios, func(a, b figure) int { return cmp.Compare(b.goal.excess(b.Median), a.goal.excess(a.Median)) })
	table := tabwriter.NewWriter(r.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\nworst ratios\tmedian\tgoal\t")
	for _, f := range ratios[:min(count, len(ratios))] {
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", f.Name, number(f.Median), f.Goal, f.Verdict)
	}
	return table.Flush()
}

// number formats a value with about three significant digits.
func number(value float64) string {
	switch {
	case value >= 100 || value <= -100:
		return strconv.FormatFloat(value, 'f', 0, 64)
	case value >= 10 || value <= -10:
		return strconv.FormatFloat(value, 'f', 1, 64)
	default:
		return strconv.FormatFloat(value, 'f', 2, 64)
	}
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
