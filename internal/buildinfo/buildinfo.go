// Package buildinfo says which build of the program is running.
package buildinfo

import (
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
)

// Next is the version of the next release. A build without a tag calls itself Next with the suffix "-dev".
const Next = "0.14.0"

const (
	devVersion = Next + "-dev"
	unknown    = "unknown"
	// shortCommit is the number of digits of an abbreviated commit.
	shortCommit = 7
)

// The linker sets these with -ldflags -X, which only works for package
// variables.
var version, commit, date string

// Info describes a build. A field whose value is not known is "unknown".
type Info struct {
	// Version is that of a release, such as "0.5.0", or else such as "0.5.0-dev".
	Version string `json:"version"`
	// Commit is the full hash. It ends with "-dirty" if files had uncommitted
	// changes.
	Commit string `json:"commit"`
	// Date is the commit's time in RFC 3339.
	Date string `json:"date"`
	// Go is the toolchain's version, such as "go1.26.8".
	Go string `json:"go"`
	// Platform is "os/architecture".
	Platform string `json:"platform"`
}

// Get returns what the linker set, and otherwise what the Go toolchain recorded.
func Get() Info {
	info := Info{Version: version, Commit: commit, Date: date}
	if recorded, ok := debug.ReadBuildInfo(); ok {
		info.complete(recorded)
	}
	if version == "" {
		info.nameVersion()
	}
	for _, field := range []*string{&info.Commit, &info.Date} {
		if *field == "" {
			*field = unknown
		}
	}
	info.Go = runtime.Version()
	info.Platform = runtime.GOOS + "/" + runtime.GOARCH
	return info
}

// String returns one line: "0.5.0 (abc789b, 2026-11-21T10:00:00Z, go1.26.8,
// linux/amd64)".
func (i Info) String() string {
	return i.Version + " (" + i.Commit + ", " + i.Date + ", " + i.Go + ", " + i.Platform + ")"
}

// Build tells builds apart in one word: the version of a release, or else such as "0.5.0-dev+abc789b".
func (i Info) Build() string {
	if i.Version != devVersion || i.Commit == unknown {
		return i.Version
	}
	return i.Version + "+" + i.Commit[:min(len(i.Commit), shortCommit)]
}

// pseudoVersion matches the version that Go makes up for a commit without a tag.
var pseudoVersion = regexp.MustCompile(`[-.]\d{14}-([0-9a-f]{12})$`)

// nameVersion replaces the module version that Go recorded with the version of the program.
func (i *Info) nameVersion() {
	release, tagged := strings.CutPrefix(i.Version, "v")
	pseudo := pseudoVersion.FindStringSubmatch(release)
	if pseudo != nil && i.Commit == "" { // go install records no other trace of the commit
		i.Commit = pseudo[1]
	}
	i.Version = devVersion
	if tagged && pseudo == nil && !strings.HasSuffix(release, "+dirty") {
		i.Version = release
	}
}

func (i *Info) complete(recorded *debug.BuildInfo) {
	setting := map[string]string{}
	for _, s := range recorded.Settings {
		setting[s.Key] = s.Value
	}
	if i.Version == "" {
		i.Version = recorded.Main.Version
	}
	if i.Commit == "" && setting["vcs.revision"] != "" {
		i.Commit = setting["vcs.revision"]
		if setting["vcs.modified"] == "true" {
			i.Commit += "-dirty"
		}
	}
	if i.Date == "" {
		i.Date = setting["vcs.time"]
	}
}
