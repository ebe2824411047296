// Package report sums rounds up in one line, and draws a timeline that helps to understand a failure.
package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/test/chaos/check"
	"github.com/honua-io/honua-gitops/test/chaos/schedule"
)

// Sum adds up rounds.
type Sum struct {
	Seeds   []uint64
	Rounds  int
	Failed  int
	Verdict check.Verdict
	// Done counts faults by kind, Ways those by kind and variant.
	Done, Ways map[string]int
	// Tried counts faults by kind, including those that found nothing to hit.
	Tried map[schedule.Kind]int
	// LeaderKills counts leaders that were killed by any fault. A leader counts once, even if its process was killed
	// several times in its term.
	LeaderKills int
}

// Add counts a round.
func (s *Sum) Add(e *check.Evidence, v *check.Verdict) {
	if s.Done == nil {
		s.Done = map[string]int{}
		s.Ways = map[string]int{}
		s.Tried = map[schedule.Kind]int{}
	}
	s.Seeds = append(s.Seeds, e.Round.Seed)
	s.Rounds++
	if len(v.Findings) > 0 {
		s.Failed++
	}
	for _, field := range []struct{ sum, add *int }{
		{&s.Verdict.Acked, &v.Acked}, {&s.Verdict.Refused, &v.Refused}, {&s.Verdict.NotExecuted, &v.NotExecuted},
		{&s.Verdict.Unknown, &v.Unknown}, {&s.Verdict.Reads, &v.Reads}, {&s.Verdict.Lost, &v.Lost}, {&s.Verdict.Double, &v.Double},
		{&s.Verdict.Deployments, &v.Deployments}, {&s.Verdict.Activations, &v.Activations}, {&s.Verdict.Polls, &v.Polls},
		{&s.Verdict.Elections, &v.Elections}, {&s.Verdict.FastFailovers, &v.FastFailovers},
		{&s.Verdict.Skipped, &v.Skipped}, {&s.Verdict.Captures, &v.Captures}, {&s.Verdict.Rollbacks, &v.Rollbacks},
		{&s.Verdict.ExcusedCommits, &v.ExcusedCommits}, {&s.Verdict.ExcusedRollbacks, &v.ExcusedRollbacks},
	} {
		*field.sum += *field.add
	}
	s.Verdict.Findings = append(s.Verdict.Findings, v.Findings...)
	killed := map[uint64]bool{}
	for _, fault := range e.Faults {
		s.Tried[fault.Kind]++
		if !fault.Done {
			continue
		}
		s.Done[string(fault.Kind)] += max(1, len(fault.Hit))
		s.Ways[string(fault.Kind)+" "+fault.Variant]++
		switch fault.Kind {
		case schedule.Kill, schedule.Leader, schedule.Window, schedule.Power, schedule.Transfer:
			if fault.Term > 0 {
				killed[fault.Term] = true
			}
		}
	}
	s.LeaderKills += len(killed)
}

// Line returns the summary in one line.
func (s *Sum) Line() string {
	var b strings.Builder
	seeds := make([]string, len(s.Seeds))
	for i, seed := range s.Seeds {
		seeds[i] = fmt.Sprint(seed)
	}
	fmt.Fprintf(&b, "seed=%s rounds=%d failed=%d kills=%d leader_kills=%d", strings.Join(seeds, ","), s.Rounds, s.Failed, s.Done[string(schedule.Kill)], s.LeaderKills)
	for _, kind := range slices.Sorted(maps.Keys(s.Done)) {
		if kind != string(schedule.Kill) {
			fmt.Fprintf(&b, " %s=%d", kind, s.Done[kind])
		}
	}
	v := &s.Verdict
	fmt.Fprintf(&b, " skipped=%d captures=%d rollbacks=%d", v.Skipped, v.Captures, v.Rollbacks)
	fmt.Fprintf(&b, " excused_rollbacks=%d excused_commits=%d", v.ExcusedRollbacks, v.ExcusedCommits)
	fmt.Fprintf(&b, " acked=%d refused=%d not_executed=%d unknown=%d reads=%d polls=%d deployments=%d activations=%d elections=%d fast_failovers=%d lost=%d double=%d",
		v.Acked, v.Refused, v.NotExecuted, v.Unknown, v.Reads, v.Polls, v.Deployments, v.Activations, v.Elections, v.FastFailovers, v.Lost, v.Double)
	return b.String()
}

// Coverage returns a line for each kind and variant of faults, with the rarest ones first.
func (s *Sum) Coverage() string {
	ways := slices.SortedFunc(maps.Keys(s.Ways), func(a, b string) int {
		if s.Ways[a] != s.Ways[b] {
			return s.Ways[a] - s.Ways[b]
		}
		return strings.Compare(a, b)
	})
	var b strings.Builder
	for _, way := range ways {
		fmt.Fprintf(&b, "  %5d  %s\n", s.Ways[way], strings.TrimSpace(way))
	}
	return b.String()
}

// TooFew returns the kinds that were done less often than asked for. A leader counts once, whatever killed it.
func (s *Sum) TooFew(least map[schedule.Kind]int) (few []schedule.Kind) {
	for _, kind := range schedule.Kinds() {
		if s.done(kind) < least[kind] {
			few = append(few, kind)
		}
	}
	return few
}

// Shortfall says how often each kind of TooFew was done, and how often it was asked for.
func (s *Sum) Shortfall(least map[schedule.Kind]int) string {
	var few []string
	for _, kind := range s.TooFew(least) {
		few = append(few, fmt.Sprintf("%s %d of %d", kind, s.done(kind), least[kind]))
	}
	return strings.Join(few, ", ")
}

func (s *Sum) done(kind schedule.Kind) int {
	if kind == schedule.Leader {
		return s.LeaderKills
	}
	return s.Done[string(kind)]
}

// NeverHit returns those of the kinds that were tried and never hit anything.
func (s *Sum) NeverHit(kinds ...schedule.Kind) (missed []schedule.Kind) {
	for _, kind := range kinds {
		if s.Tried[kind] > 0 && s.done(kind) == 0 {
			missed = append(missed, kind)
		}
	}
	return missed
}

// Missing returns the kinds of faults, and the windows, that were asked for and never done.
func (s *Sum) Missing(kinds []schedule.Kind, windows []string) (missing []string) {
	for _, kind := range kinds {
		if kind == schedule.Window {
			for _, window := range windows {
				if s.Ways[string(kind)+" "+window] == 0 {
					missing = append(missing, "window "+window)
				}
			}
		} else if s.Done[string(kind)] == 0 {
			missing = append(missing, string(kind))
		}
	}
	return missing
}
