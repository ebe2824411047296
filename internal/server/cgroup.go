package server

import (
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

// cgroupMemory returns the lowest limit on memory of this process's cgroup and those above it, or unlimited. A container may
// see its own cgroup as the root, under a path that names the host's; the walk upwards finds that too.
func cgroupMemory(root fs.FS) int64 {
	limit := int64(unlimited)
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // other systems have none
	for line := range strings.Lines(string(groups)) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, _ := strings.Cut(rest, ":")
		mount, names := "sys/fs/cgroup", []string{"memory.max", "memory.high"}
		if slices.Contains(strings.Split(controllers, ","), "memory") {
			mount, names = "sys/fs/cgroup/memory", []string{"memory.limit_in_bytes"}
		} else if controllers != "" {
			continue
		}
		for folder := path.Join(mount, group); strings.HasPrefix(folder, mount); folder = path.Dir(folder) {
			for _, name := range names {
				text, _ := fs.ReadFile(root, path.Join(folder, name)) // a missing file is no limit, like "max"
				if value, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil && value > 0 {
					limit = min(limit, value)
				}
			}
		}
	}
	return limit
}
