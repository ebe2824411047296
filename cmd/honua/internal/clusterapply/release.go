package clusterapply

import (
	"encoding/json"
	"fmt"

	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/buildinfo"
)

// Release is what a binary says about itself.
type Release struct {
	Version string
	// OldestFormat and NewestFormat are the range of formats in which it runs a cluster. NewestFormat is 0 if it is unknown.
	OldestFormat, NewestFormat uint32
}

// performsSteps reports whether a binary can be the host's end of a run. One that reports no formats is damaged, or from
// an unsupported release.
func (r Release) performsSteps() bool { return r.NewestFormat > 0 }

// formatOfRoleReloads is the format of release 0.14.
const formatOfRoleReloads = 14

// isCurrent reports whether a node reloads its roles, and whether its installer deletes every file that the directory has
// lost, and tests a changed repository. Those of 0.13 do not.
func (r Release) isCurrent() bool { return r.NewestFormat >= formatOfRoleReloads }

func ownRelease() Release {
	return Release{Version: buildinfo.Get().Build(), OldestFormat: format.Floor, NewestFormat: format.Newest}
}

func versionCommand(binary string) []string { return []string{binary, "version", "--output", "json"} }

// parseRelease reads the output of versionCommand.
func parseRelease(output []byte) (Release, error) {
	var reported struct {
		buildinfo.Info
		OldestFormat uint32 `json:"oldestFormat"`
		NewestFormat uint32 `json:"newestFormat"`
	}
	if err := json.Unmarshal(output, &reported); err != nil {
		return Release{}, fmt.Errorf("the binary does not report its version: %w", err)
	}
	return Release{Version: reported.Build(), OldestFormat: reported.OldestFormat, NewestFormat: reported.NewestFormat}, nil
}
