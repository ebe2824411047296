//go:build linux && amd64

package clockshift

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	switch os.Args[len(os.Args)-1] {
	case "child":
		fmt.Println(time.Now().Unix())
	case "parent":
		reportTimes()
	default:
		os.Exit(m.Run())
	}
}

// reportTimes answers each line of input with its wall clock, the seconds since its start, and a new child's wall clock.
func reportTimes() {
	started := time.Now()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		child, err := exec.Command("/proc/self/exe", "child").Output()
		if err != nil {
			panic(err)
		}
		fmt.Printf("%d %d %s", time.Now().Unix(), int64(time.Since(started).Seconds()), child)
	}
}

func TestShiftReachesRunningProcessAndItsChildren(t *testing.T) {
	clock := New(t, "/proc/self/exe")
	command := exec.CommandContext(t.Context(), clock.Program, "parent")
	input, err := command.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	output, err := command.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	started := time.Now()
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	for _, offset := range []time.Duration{0, 400 * 24 * time.Hour, -2 * time.Minute, time.Until(time.Unix(600, 0)), 0} {
		if err := clock.Set(offset); err != nil {
			t.Fatal(err)
		}
		var parent, uptime, child int64
		earliest := time.Now().Unix() + int64(offset/time.Second)
		fmt.Fprintln(input)
		if _, err := fmt.Fscan(output, &parent, &uptime, &child); err != nil {
			t.Fatal(err)
		}
		latest := time.Now().Unix() + int64(offset/time.Second)
		if min(parent, child) < earliest || max(parent, child) > latest {
			t.Errorf("offset %s: the parent reads %d and its child %d, want %d to %d", offset, parent, child, earliest, latest)
		}
		if uptime < 0 || uptime > int64(time.Since(started).Seconds()) {
			t.Errorf("offset %s: the monotonic clock has jumped to %d s", offset, uptime)
		}
	}
	if err := input.Close(); err != nil {
		t.Error(err)
	}
	if err := command.Wait(); err != nil {
		t.Error(err)
	}
}

func TestOtherFilesAreRefused(t *testing.T) {
	for _, content := range [][]byte{nil, make([]byte, pageSize)} {
		if _, err := patch(content, "offset"); err == nil {
			t.Errorf("a file of %d zeros was patched", len(content))
		}
	}
}
