package logging

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"math"
)

// componentKey is the attribute that names a logger's component.
const componentKey = "component"

// These are the formats of Config.
const (
	formatText = "text"
	formatJSON = "json"
)

// errConfig is wrapped by errors about a Config.
var errConfig = errors.New("invalid logging configuration")

// Config says where log lines are written, and in which form.
type Config struct {
	// Output gets one Write for each line, and never two at the same time.
	Output io.Writer
	// Format is formatText or formatJSON.
	Format string
	// Levels decide what is written. They may change later.
	Levels *Levels
	// Time adds time=… at the end of text lines. It is not needed for journald,
	// which records the time itself. JSON always has the time.
	Time bool
}

// Validate returns an error if something is missing.
func (c Config) Validate() error {
	switch {
	case c.Output == nil || c.Levels == nil:
		return errors.Join(errConfig, errors.New("output and levels are required"))
	case c.Format != formatText && c.Format != formatJSON:
		return errors.Join(errConfig, errors.New(`format must be "text" or "json"`))
	}
	return nil
}

// New returns a logger for the whole program.
func New(c Config) (*slog.Logger, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	var inner slog.Handler
	if c.Format == formatJSON {
		options := &slog.HandlerOptions{Level: slog.Level(math.MinInt), ReplaceAttr: nameLevel}
		inner = &uniqueKeys{Handler: slog.NewJSONHandler(c.Output, options)}
	} else {
		inner = &textHandler{out: &output{w: c.Output}, time: c.Time}
	}
	return slog.New(&handler{inner: inner, levels: c.Levels, level: c.Levels.of("")}), nil
}

// nameLevel gives JSON the same level names as text.
func nameLevel(groups []string, a slog.Attr) slog.Attr {
	if level, ok := a.Value.Any().(slog.Level); ok && len(groups) == 0 && a.Key == slog.LevelKey {
		a.Value = slog.StringValue(levelName(level))
	}
	return a
}

// handler passes a record to the inner handler if the level of its component
// allows it.
type handler struct {
	inner   slog.Handler
	levels  *Levels
	level   *slog.LevelVar
	grouped bool // in a group, an attribute "component" does not name the logger's component
}

func (h *handler) Enabled(_ context.Context, level slog.Level) bool { return level >= h.level.Level() }

func (h *handler) Handle(ctx context.Context, r slog.Record) error { return h.inner.Handle(ctx, r) }

func (h *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	next := *h
	next.inner = h.inner.WithAttrs(attrs)
	for _, a := range attrs {
		if a.Key == componentKey && !h.grouped {
			next.level = h.levels.of(a.Value.Resolve().String())
		}
	}
	return &next
}

func (h *handler) WithGroup(name string) slog.Handler {
	next := *h
	next.inner = h.inner.WithGroup(name)
	next.grouped = h.grouped || name != ""
	return &next
}
