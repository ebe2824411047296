//go:build linux

package faults

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// attachWithin is how long strace may take to attach to a process.
const attachWithin = 20 * time.Second

// stopWithin is how long strace may take to detach from a process by itself.
const stopWithin = time.Second

// Fault changes the result of some system calls of a process.
type Fault struct {
	// Calls are the names of the calls, separated by commas.
	Calls string
	// Path restricts it to calls on one file or directory; empty means all.
	Path string
	// MorePaths are further paths that are treated like Path. Paths that no longer exist are skipped.
	MorePaths []string
	// Effect is what happens, in the syntax of strace's inject: error=EIO, delay_enter=60s; with :when=N+ from the
	// Nth call on.
	Effect string
}

// The faults of a disk. Path may be empty in all of them.

// FailSync makes every fsync fail.
func FailSync(path string) Fault {
	return Fault{Calls: "fsync,fdatasync", Path: path, Effect: "error=EIO"}
}

// FailWrite makes every write fail with an error such as ENOSPC, EROFS or EIO.
func FailWrite(path, errno string) Fault {
	return Fault{Calls: "write,pwrite64,writev,pwritev,ftruncate,fallocate", Path: path, Effect: "error=" + errno}
}

// HangSync makes every fsync take some time. If the process ends during an fsync, its end is not seen before Stop.
func HangSync(path string, d time.Duration) Fault {
	return Fault{Calls: "fsync,fdatasync", Path: path, Effect: fmt.Sprintf("delay_enter=%dms", d.Milliseconds())}
}

// Injection is a fault that is in force.
type Injection struct {
	command *exec.Cmd
	trace   string
	ended   chan struct{}

	mu       sync.Mutex
	messages bytes.Buffer
}

// Inject attaches strace to all threads of a running process, and returns once the fault is in force. The fault lasts
// until Stop, or until the process ends. Directory holds the output of strace.
func Inject(pid int, fault Fault, directory string) (*Injection, error) {
	file, err := os.CreateTemp(directory, "strace-*.out")
	if err != nil {
		return nil, err
	}
	if err := file.Close(); err != nil {
		return nil, err
	}
	args := []string{"-f", "-p", strconv.Itoa(pid), "-o", file.Name(), "-e", "trace=" + fault.Calls, "-e", "inject=" + fault.Calls + ":" + fault.Effect}
	if fault.Path != "" {
		path, err := filepath.EvalSymlinks(fault.Path)
		if err != nil {
			return nil, err
		}
		args = append(args, "-P", path)
	}
	for _, path := range fault.MorePaths {
		if path, err := filepath.EvalSymlinks(path); err == nil {
			args = append(args, "-P", path)
		}
	}
	i := &Injection{command: exec.Command("strace", args...), trace: file.Name(), ended: make(chan struct{})}
	// strace gets its own group, so that Ctrl-C in the terminal reaches only the tests.
	i.command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	messages, err := i.command.StderrPipe()
	if err != nil {
		return nil, err
	}
	if err := i.command.Start(); err != nil {
		return nil, fmt.Errorf("strace: %w", err)
	}
	attached := make(chan struct{})
	go i.read(messages, attached)
	timer := time.NewTimer(attachWithin)
	defer timer.Stop()
	select {
	case <-attached:
		return i, nil
	case <-i.ended:
		return nil, fmt.Errorf("strace does not attach to process %d: %s", pid, i.said())
	case <-timer.C:
		return nil, errors.Join(fmt.Errorf("strace does not attach to process %d within %s: %s", pid, attachWithin, i.said()), i.Stop())
	}
}

// read reads the messages of strace until it ends.
func (i *Injection) read(messages io.Reader, attached chan<- struct{}) {
	defer close(i.ended)
	lines := bufio.NewScanner(messages)
	open := true
	for lines.Scan() {
		i.mu.Lock()
		fmt.Fprintln(&i.messages, lines.Text())
		i.mu.Unlock()
		if open && strings.Contains(lines.Text(), " attached") {
			close(attached)
			open = false
		}
	}
	_ = i.command.Wait() // the error only says which signal ended strace, or that its process ended
}

func (i *Injection) said() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return strings.TrimSpace(i.messages.String())
}

// Hits returns how many calls were changed so far.
func (i *Injection) Hits() (int, error) {
	content, err := os.ReadFile(i.trace)
	return bytes.Count(content, []byte("(INJECTED)")) + bytes.Count(content, []byte("(DELAYED)")), err
}

// Stop removes the fault; the process continues.
func (i *Injection) Stop() error {
	if err := i.command.Process.Signal(syscall.SIGINT); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("strace: %w", err)
	}
	timer := time.NewTimer(stopWithin)
	defer timer.Stop()
	select {
	case <-i.ended:
		return nil
	case <-timer.C:
	}
	// While strace delays a call it does not handle signals. Killing it lets the process continue.
	if err := i.command.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("strace: %w", err)
	}
	<-i.ended
	return nil
}
