package server

import (
	"testing"
	"testing/fstest"
)

func TestCgroupMemory(t *testing.T) {
	for name, test := range map[string]struct {
		groups string
		files  map[string]string
		want   int64
	}{
		"no cgroups":                     {"", nil, unlimited},
		"no limit":                       {"0::/\n", map[string]string{"memory.max": "max"}, unlimited},
		"a container":                    {"0::/\n", map[string]string{"memory.max": "2147483648"}, 2 << 30},
		"a service in a smaller slice":   {"0::/a.slice/honua.service\n", map[string]string{"a.slice/honua.service/memory.max": "900", "a.slice/memory.max": "700", "b.slice/memory.max": "5"}, 700},
		"MemoryHigh":                     {"0::/a\n", map[string]string{"a/memory.max": "900", "a/memory.high": "800"}, 800},
		"version 1 with the host's path": {"5:cpu:/other\n4:memory:/docker/1\n", map[string]string{"memory/memory.limit_in_bytes": "600", "other/memory.max": "5"}, 600},
		"version 1 without a limit":      {"4:memory:/\n", map[string]string{"memory/memory.limit_in_bytes": "9223372036854771712"}, unlimited},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(test.groups)}}
		for file, value := range test.files {
			root["sys/fs/cgroup/"+file] = &fstest.MapFile{Data: []byte(value + "\n")}
		}
		if got := cgroupMemory(root); got != test.want {
			t.Errorf("%s: %d, want %d", name, got, test.want)
		}
	}
}

func TestFreeMemory(t *testing.T) {
	for name, test := range map[string]struct {
		groups string
		files  map[string]string
		want   int64
	}{
		"no limit":               {"0::/\n", map[string]string{"memory.max": "max", "memory.stat": "anon 5"}, 2048},
		"the page cache is free": {"0::/\n", map[string]string{"memory.max": "1000", "memory.stat": "file 600\nanon_thp 50\nanon 300"}, 700},
		"the machine has less":   {"0::/\n", map[string]string{"memory.max": "9000", "memory.stat": "anon 300"}, 2048},
		"a crowded slice":        {"0::/a/b\n", map[string]string{"a/b/memory.max": "500", "a/b/memory.stat": "anon 100", "a/memory.max": "900", "a/memory.stat": "anon 850"}, 50},
		"version 1":              {"4:memory:/\n", map[string]string{"memory/memory.limit_in_bytes": "600", "memory/memory.stat": "rss 1\ntotal_rss 200"}, 400},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(test.groups)}, "proc/meminfo": {Data: []byte("MemFree: 1 kB\nMemAvailable:   2 kB\n")}}
		for file, value := range test.files {
			root["sys/fs/cgroup/"+file] = &fstest.MapFile{Data: []byte(value + "\n")}
		}
		if got := freeMemory(root); got != test.want {
			t.Errorf("%s: %d, want %d", name, got, test.want)
		}
	}
}
