package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
)

// ProgramExit is the exit code of a program that a command has run. As an error, it becomes the command's own exit code.
type ProgramExit int

func (e ProgramExit) Error() string { return fmt.Sprintf("exit code %d", int(e)) }

// Err returns nil for the code 0.
func (e ProgramExit) Err() error {
	if e == 0 {
		return nil
	}
	return e
}

// signalExitBase plus the number of a signal is the exit code that shells give a program which the signal has ended.
const signalExitBase = 128

// RunForeground runs a program, and passes on the signals that ask this process to stop. It fails if the program cannot start,
// or if there was such a signal: the exit code then says nothing about the program's work.
func RunForeground(ctx context.Context, program *exec.Cmd) (ProgramExit, error) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT)
	defer signal.Stop(signals)
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	if err := program.Start(); err != nil {
		return 0, fmt.Errorf("the program did not start: %w", err)
	}
	exited := make(chan error, 1)
	go func() { exited <- program.Wait() }()
	var received os.Signal
	for {
		select {
		case received = <-signals:
			_ = program.Process.Signal(received) // it may have exited, and on Windows the console has told it
		case err := <-exited:
			if received == nil && len(signals) > 0 { // a terminal signals both processes at once
				received = <-signals
			}
			if number, ok := received.(syscall.Signal); ok {
				return 0, fmt.Errorf("stopped by the signal %q: %w", received, ProgramExit(signalExitBase+int(number)))
			}
			return exitOf(err)
		}
	}
}

// exitOf converts the result of waiting for a program.
func exitOf(err error) (ProgramExit, error) {
	failure, ok := errors.AsType[*exec.ExitError](err)
	if !ok {
		return 0, err
	}
	if status, ok := failure.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return ProgramExit(signalExitBase + int(status.Signal())), nil
	}
	return ProgramExit(failure.ExitCode()), nil
}
