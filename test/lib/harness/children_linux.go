package harness

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// ScanInterval is how often to look for a child process. Looking more often would take CPU time from the nodes.
const ScanInterval = 15 * time.Millisecond

// Child is a child process of a node.
type Child struct {
	PID int
	// Command is its first argument, such as import-worker.
	Command string

	parent int
}

// Children returns the node's running child processes.
func (n *Node) Children() []Child {
	if !n.Running() {
		return nil
	}
	parent := n.PID()
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", parent)) // the pattern is valid
	var children []Child
	for _, list := range lists {
		pids, _ := os.ReadFile(list) // empty if the thread has exited
		for field := range strings.FieldsSeq(string(pids)) {
			pid, err := strconv.Atoi(field)
			if err != nil {
				continue
			}
			cmdline, _ := os.ReadFile(procFile(pid, "cmdline")) // empty if the child has exited
			args := strings.Split(string(cmdline), "\x00")
			// Between fork and exec, a child has the node's arguments, and stopping it would block the node.
			if len(args) > 1 && args[1] != "server" {
				children = append(children, Child{PID: pid, Command: args[1], parent: parent})
			}
		}
	}
	return children
}

func procFile(pid int, name string) string { return filepath.Join("/proc", strconv.Itoa(pid), name) }

// Running reports whether the child has not exited. A stopped child counts as running.
func (c Child) Running() bool {
	stat, err := os.ReadFile(procFile(c.PID, "stat"))
	if err != nil {
		return false
	}
	// The state and the parent follow the name, which is in parentheses.
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	return len(fields) > 1 && fields[0] != "Z" && fields[1] == strconv.Itoa(c.parent)
}

// Signal sends a signal to the child, and reports whether it was still running.
func (c Child) Signal(signal syscall.Signal) bool {
	return c.Running() && syscall.Kill(c.PID, signal) == nil
}

// hasOpen reports whether the child has a file with this base name open.
func (c Child) hasOpen(name string) bool {
	descriptors, _ := filepath.Glob(procFile(c.PID, "fd/*")) // the pattern is valid
	return slices.ContainsFunc(descriptors, func(descriptor string) bool {
		target, err := os.Readlink(descriptor)
		return err == nil && filepath.Base(target) == name
	})
}

// ImportHold keeps a node's imports of one data file from finishing.
type ImportHold struct {
	node    *Node
	cancel  context.CancelFunc
	scanner sync.WaitGroup

	mu   sync.Mutex
	held []Child
}

// HoldImports stops each child of the node with SIGSTOP as soon as it opens the data file with this SHA-256, including the
// children that retry a killed or preempted import. The file must be large enough to take some 100 ms to read.
func (n *Node) HoldImports(sha256 string) *ImportHold {
	ctx, cancel := context.WithCancel(n.t.Context())
	h := &ImportHold{node: n, cancel: cancel}
	h.scanner.Go(func() {
		for Pause(ctx, ScanInterval) {
			if len(h.Held()) == 0 { // a node imports a file in one child at a time
				h.stopReaders(sha256)
			}
		}
	})
	n.t.Cleanup(h.Release)
	return h
}

// Nudge lets the held imports use the CPU for an instant. A node takes an import that is nudged regularly for slow, and any
// other for stuck.
func (h *ImportHold) Nudge() {
	for _, child := range h.Held() {
		_ = syscall.Kill(child.PID, syscall.SIGCONT) // it may have been killed
		_ = syscall.Kill(child.PID, syscall.SIGSTOP)
	}
}

// Release lets the imports continue.
func (h *ImportHold) Release() {
	h.cancel()
	h.scanner.Wait()
	for _, child := range h.Held() {
		child.Signal(syscall.SIGCONT)
	}
}

func (h *ImportHold) stopReaders(sha256 string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, child := range h.node.Children() {
		if child.hasOpen(sha256) && child.Signal(syscall.SIGSTOP) {
			h.held = append(h.held, child)
		}
	}
}

// Held returns the children that were stopped and have not exited.
func (h *ImportHold) Held() []Child {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(h.held), func(c Child) bool { return !c.Running() })
}

// Await waits until an import is held, and returns its process.
func (h *ImportHold) Await() Child {
	h.node.t.Helper()
	var held []Child
	Eventually(h.node.t, DeployWithin, func() error {
		held = h.Held()
		if len(held) == 0 {
			return errors.New(h.node.ID + " does not import the file")
		}
		return nil
	})
	return held[0]
}
