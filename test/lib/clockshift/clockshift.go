// Package clockshift makes the wall clock of a Go program wrong, without touching the machine's clock.
//
// It patches a copy of the linked program, so it reaches every reading of the clock, also in libraries and in child
// processes that run the same binary. As with a real clock, timers and the monotonic clock are unaffected. So are the
// times of files, and other programs such as git. It works for linux/amd64.
package clockshift

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// Clock is the clock of all processes that run Program.
type Clock struct {
	// Program is the path of the patched copy.
	Program string

	// offsetFile has the error of the clock, in seconds. Each process maps it into its memory.
	offsetFile string
}

// New copies a program. The copy's clock is right until Set is called.
func New(t testing.TB, program string) *Clock {
	t.Helper()
	dir := t.TempDir()
	c := &Clock{Program: filepath.Join(dir, filepath.Base(program)), offsetFile: filepath.Join(dir, "clock-offset")}
	if err := c.install(program); err != nil {
		t.Fatalf("the clock of %s cannot be shifted: %v", program, err)
	}
	return c
}

func (c *Clock) install(program string) error {
	original, err := os.ReadFile(program)
	if err != nil {
		return err
	}
	patched, err := patch(original, c.offsetFile)
	if err != nil {
		return err
	}
	if err := os.WriteFile(c.offsetFile, make([]byte, 8), 0o600); err != nil {
		return err
	}
	// A process that is forked meanwhile would inherit the open file, and the copy could then not be executed.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return os.WriteFile(c.Program, patched, 0o700)
}

// Set makes the clock wrong by an offset, in whole seconds. That applies at once to running processes, and to later ones.
func (c *Clock) Set(offset time.Duration) error {
	file, err := os.OpenFile(c.offsetFile, os.O_WRONLY, 0) // truncating it would crash the processes that have mapped it
	if err != nil {
		return fmt.Errorf("set the clock: %w", err)
	}
	err = binary.Write(file, binary.LittleEndian, int64(offset/time.Second))
	return errors.Join(err, file.Close())
}
