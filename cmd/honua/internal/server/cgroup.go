package server

import (
	"cmp"
	"io/fs"
	"os"
	"path"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
)

// limitMemory makes the garbage collector work harder before the process reaches the limit of its cgroup, of which the
// runtime knows nothing. GOMEMLIMIT wins.
func limitMemory() {
	if limit := cgroupMemory(os.DirFS("/")); limit < unlimited && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(nodeMemory(limit))
	}
}

// unlimited is below the number by which version 1 of cgroups says that there is no limit.
const unlimited = 1 << 62

// cgroupMemory returns the lowest limit on memory of this process's cgroup and those above it, or unlimited.
func cgroupMemory(root fs.FS) int64 {
	lowest := int64(unlimited)
	for _, limit := range cgroupLimits(root) {
		lowest = min(lowest, limit)
	}
	return lowest
}

// freeMemory returns how much more memory the machine and the cgroups of this process allow. The page cache counts as
// free, because the kernel reclaims it.
func freeMemory(root fs.FS) int64 {
	free := int64(unlimited)
	if kilobytes, ok := readCounter(root, "proc/meminfo", "MemAvailable:"); ok {
		free = kilobytes << 10
	}
	for folder, limit := range cgroupLimits(root) {
		used, _ := readCounter(root, path.Join(folder, "memory.stat"), "anon", "total_rss") // cgroups v2 and v1
		free = min(free, limit-used)
	}
	return free
}

// readCounter returns the number that follows one of the keys at the start of a line.
func readCounter(root fs.FS, name string, keys ...string) (int64, bool) {
	text, _ := fs.ReadFile(root, name) // a missing file has no counters
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) >= 2 && slices.Contains(keys, fields[0]) {
			value, err := strconv.ParseInt(fields[1], 10, 64)
			return value, err == nil
		}
	}
	return 0, false
}

// cgroupLimits returns the limits on memory of this process's cgroup and those above it, by folder. A container may see its
// own cgroup as the root, under a path that names the host's; the walk upwards finds that too.
func cgroupLimits(root fs.FS) map[string]int64 {
	limits := map[string]int64{}
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // other systems have none
	for line := range strings.Lines(string(groups)) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, _ := strings.Cut(rest, ":")
		mount := "sys/fs/cgroup"
		names := []string{"memory.max", "memory.high"}
		if slices.Contains(strings.Split(controllers, ","), "memory") {
			mount = "sys/fs/cgroup/memory"
			names = []string{"memory.limit_in_bytes"}
		} else if controllers != "" {
			continue
		}
		for folder := path.Join(mount, group); strings.HasPrefix(folder, mount); folder = path.Dir(folder) {
			for _, name := range names {
				text, _ := fs.ReadFile(root, path.Join(folder, name)) // a missing file is no limit, like "max"
				if value, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil && value > 0 {
					limits[folder] = min(cmp.Or(limits[folder], unlimited), value)
				}
			}
		}
	}
	return limits
}
