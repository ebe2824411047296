package cli

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/windows"
)

// CheckRunsNodes fails on an operating system on which nodes do not run.
func CheckRunsNodes(command string) error {
	return fmt.Errorf("%s does not run on Windows: install WSL with `wsl --install`, and run the Linux build of honua there", command)
}

// enableANSI reports whether a terminal interprets escape sequences, and turns that on if it has to.
func enableANSI(terminal *os.File) bool {
	console := windows.Handle(terminal.Fd())
	var mode uint32
	if windows.GetConsoleMode(console, &mode) != nil {
		return false
	}
	return windows.SetConsoleMode(console, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) == nil
}

// ShellCommand returns a command that the system's shell runs.
func ShellCommand(ctx context.Context, line string) *exec.Cmd {
	command := exec.CommandContext(ctx, "cmd.exe")
	// cmd.exe does not understand the quoting that os/exec applies to arguments.
	command.SysProcAttr = &syscall.SysProcAttr{CmdLine: `cmd.exe /d /s /c "` + line + `"`}
	return command
}
