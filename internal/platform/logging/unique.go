package logging

import (
	"context"
	"log/slog"
	"slices"
)

// reservedPrefix is put before an attribute's key if the record itself uses that key.
const reservedPrefix = "attr_"

// uniqueKeys is a handler that passes on each key once, with its last value. slog's JSON handler writes duplicates, and
// log collectors then reject the line or pick one of the values.
type uniqueKeys struct {
	slog.Handler
	// attrs belong to the innermost open group. They cannot be formatted in advance, because a record may replace them.
	attrs []slog.Attr
	// parent is the handler on which that group was opened. It is nil outside groups.
	parent *uniqueKeys
	group  string
}

func (h *uniqueKeys) WithAttrs(attrs []slog.Attr) slog.Handler {
	next := *h
	next.attrs = slices.Concat(h.attrs, attrs)
	return &next
}

func (h *uniqueKeys) WithGroup(name string) slog.Handler {
	return &uniqueKeys{Handler: h.Handler, parent: h, group: name}
}

func (h *uniqueKeys) Handle(ctx context.Context, r slog.Record) error {
	attrs := slices.AppendSeq(slices.Clone(h.attrs), r.Attrs)
	for inner := h; inner.parent != nil; inner = inner.parent {
		attrs = append(slices.Clone(inner.parent.attrs), slog.GroupAttrs(inner.group, attrs...))
	}
	unique := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	unique.AddAttrs(appendUnique(nil, attrs, slog.TimeKey, slog.LevelKey, slog.MessageKey)...)
	return h.Handler.Handle(ctx, unique)
}

// appendUnique adds attributes to the members of one JSON object, and removes earlier members with the same keys.
func appendUnique(members, attrs []slog.Attr, reserved ...string) []slog.Attr {
	for _, a := range attrs {
		a.Value = a.Value.Resolve()
		if a.Value.Kind() == slog.KindGroup {
			if a.Key == "" { // slog inlines a group without a name
				members = appendUnique(members, a.Value.Group(), reserved...)
				continue
			}
			a.Value = slog.GroupValue(appendUnique(nil, a.Value.Group())...)
		}
		if slices.Contains(reserved, a.Key) {
			a.Key = reservedPrefix + a.Key
		}
		members = slices.DeleteFunc(members, func(earlier slog.Attr) bool { return earlier.Key == a.Key })
		members = append(members, a)
	}
	return members
}
