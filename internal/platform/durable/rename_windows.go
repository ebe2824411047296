package durable

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/windows"
)

const (
	renameAttempts = 100
	renamePause    = 20 * time.Millisecond
)

// rename retries while a reader or a virus scanner has one of the files open, which makes Windows refuse.
func rename(from, to string) error {
	for attempt := 1; ; attempt++ {
		err := os.Rename(from, to)
		inUse := errors.Is(err, windows.ERROR_ACCESS_DENIED) || errors.Is(err, windows.ERROR_SHARING_VIOLATION)
		if !inUse || attempt == renameAttempts {
			return err
		}
		time.Sleep(renamePause)
	}
}
