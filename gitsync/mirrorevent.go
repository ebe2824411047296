package gitsync

import (
	"log/slog"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
)

// eventKind is something costly or unusual that happened to the mirror.
type eventKind int

const (
	eventFirstClone eventKind = iota
	eventCompaction
	eventUnusable
	eventIncomplete
	eventPackRefused
	eventCompactionFailed
	eventPruneFailed
	eventWholeHistory
)

// mirrorEvent is what a fetch has to say in the node's log. A child process has no log of its own, and sends its events
// to the parent. They have no free text, which could repeat the server's responses or the content of files.
type mirrorEvent struct {
	Kind eventKind
	// Code is that of the error that caused the event, or "".
	Code string `json:",omitempty"`
	// Bytes is the size of the clone, for eventWholeHistory.
	Bytes int64 `json:",omitempty"`
}

func eventAfter(kind eventKind, cause error) mirrorEvent {
	return mirrorEvent{Kind: kind, Code: failure.Code(cause)}
}

func (e mirrorEvent) logTo(log *slog.Logger) {
	for _, known := range failure.All() {
		if failure.Code(known) == e.Code {
			log = log.With("code", e.Code)
		}
	}
	switch e.Kind {
	case eventFirstClone:
		log.Info("cloning the repository")
	case eventCompaction:
		log.Info("cloning the repository again to compact the mirror", "max_packs", maxPacks)
	case eventUnusable:
		log.Warn("cloning the repository again, because the mirror cannot be read")
	case eventIncomplete:
		log.Warn("cloning the repository again, because the mirror lacks an object or is full")
	case eventPackRefused:
		log.Warn("cloning the repository again, because the server's pack cannot be added to the mirror")
	case eventCompactionFailed:
		log.Warn("the mirror could not be compacted, and keeps growing")
	case eventPruneFailed:
		log.Warn("old versions of files could not be pruned from the mirror")
	case eventWholeHistory:
		log.Info("fetched every version of every file, because the Git server does not serve partial clones", "bytes", e.Bytes)
	}
}
