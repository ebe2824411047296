package logging

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
)

// These are the levels that slog does not have.
const (
	levelVerbose = slog.LevelDebug - 4
	levelFatal   = slog.LevelError + 4
)

// errLevel is wrapped by errors about a level's name.
var errLevel = errors.New("unknown log level")

// parseLevel reads "Verbose", "Debug", "Information", "Warning", "Error" or "Fatal", regardless of case.
func parseLevel(name string) (slog.Level, error) {
	for _, level := range []slog.Level{levelVerbose, slog.LevelDebug, slog.LevelInfo, slog.LevelWarn, slog.LevelError, levelFatal} {
		if strings.EqualFold(name, levelName(level)) {
			return level, nil
		}
	}
	return 0, fmt.Errorf("%w %q; use Verbose, Debug, Information, Warning, Error or Fatal", errLevel, name)
}

// levelName returns the name of a level for log lines. A level between two names gets the lower one.
func levelName(level slog.Level) string {
	switch {
	case level < slog.LevelDebug:
		return "Verbose"
	case level < slog.LevelInfo:
		return "Debug"
	case level < slog.LevelWarn:
		return "Information"
	case level < slog.LevelError:
		return "Warning"
	case level < levelFatal:
		return "Error"
	default:
		return "Fatal"
	}
}

// Levels holds the minimum level of every component. Its methods may be called at any time from any goroutine.
type Levels struct {
	mu        sync.Mutex
	fallback  slog.Level
	overrides map[string]slog.Level // by lower-case prefix
	inUse     map[string]*slog.LevelVar
}

// NewLevels returns Levels with these settings; see Set.
func NewLevels(fallback string, overrides map[string]string) (*Levels, error) {
	l := &Levels{inUse: map[string]*slog.LevelVar{}}
	return l, l.Set(fallback, overrides)
}

// Set replaces all levels, also for existing loggers. overrides maps prefixes
// of component names to names of levels: "gitsync" applies to gitsync and to
// gitsync.fetch. The longest matching prefix decides. The names in .NET's
// configuration, such as "Honua.Server.Core.GitOps", mean the components that
// do the same work here. If a level is unknown, nothing changes.
func (l *Levels) Set(fallback string, overrides map[string]string) error {
	level, err := parseLevel(fallback)
	if err != nil {
		return err
	}
	parsed := make(map[string]slog.Level, len(overrides))
	for prefix, name := range overrides {
		parsed[strings.ToLower(prefix)], err = parseLevel(name)
		if err != nil {
			return fmt.Errorf("component %s: %w", prefix, err)
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fallback = level
	l.overrides = parsed
	for component, variable := range l.inUse {
		variable.Set(l.resolve(component))
	}
	return nil
}

// of returns the variable that always has the level of a component. "" means a logger without a component.
func (l *Levels) of(component string) *slog.LevelVar {
	component = strings.ToLower(component)
	l.mu.Lock()
	defer l.mu.Unlock()
	if found := l.inUse[component]; found != nil {
		return found
	}
	variable := new(slog.LevelVar)
	variable.Set(l.resolve(component))
	l.inUse[component] = variable
	return variable
}

func (l *Levels) resolve(component string) slog.Level {
	for _, names := range [][]string{{component}, dotNetNames(component)} {
		longest := -1
		level := slog.Level(0)
		for prefix, candidate := range l.overrides {
			if len(prefix) > longest && matchesAny(names, prefix) {
				longest = len(prefix)
				level = candidate
			}
		}
		if longest >= 0 {
			return level
		}
	}
	return l.fallback
}

// dotNetNames returns the names that a .NET configuration uses for the work of a component.
func dotNetNames(component string) []string {
	names := []string{"honua.server.core." + component}
	root, _, _ := strings.Cut(strings.ReplaceAll(component, "/", "."), ".")
	switch root {
	case "gitsync", "reconciler":
		names = append(names, "honua.server.core.gitops."+component)
	case "fsm", "cluster", "registry":
		names = append(names, "honua.server.core.deployment."+component)
	}
	return names
}

func matchesAny(names []string, prefix string) bool {
	for _, name := range names {
		rest, found := strings.CutPrefix(name, prefix)
		if found && (rest == "" || rest[0] == '.' || rest[0] == '/') {
			return true
		}
	}
	return false
}
