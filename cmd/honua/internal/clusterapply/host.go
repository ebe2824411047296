package clusterapply

import (
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
)

// Service is the state of a host's systemd unit.
type Service int

// The states of a unit.
const (
	// Stopped is also the state of a unit that does not exist.
	Stopped Service = iota
	Running
	// Failing means that the node exits, and systemd keeps starting it.
	Failing
)

// Host is what a machine reports. A file that it lacks is nil.
type Host struct {
	// Unreachable says why there is no report, and is otherwise empty.
	Unreachable string

	// Platform is "os/architecture", in Go's terms.
	Platform string
	Systemd  bool
	Service  Service
	// Disabled is set if the node would not start after a reboot.
	Disabled bool
	// UnitEdited is set if the unit is not as an installer wrote it. Drop-ins do not count.
	UnitEdited bool
	Packaged   bool
	// Release and BinaryDigest describe the installed binary. RunsOldBinary is set if the process is from an earlier one.
	Release
	BinaryDigest  string
	RunsOldBinary bool
	// Disk is the file system to which binaries are uploaded.
	Disk diskspace.Space
	// HasState is set if the data directory belongs to a cluster.
	HasState bool

	Settings []byte
	// LoadedSettings is the file with which the running process started, or nil if it was changed since by other means.
	LoadedSettings []byte
	// NotLoaded names the extra files and the unit, if they have changed since the process started.
	NotLoaded []string
	Received  nodearchive.Received
	// ReceivedAt is in Unix seconds.
	ReceivedAt int64
	// Environment is honua.env.
	Environment []byte

	CA, Certificate []byte
	// Digests has the SHA-256 of each of the directory's files that exists, by its name in an archive.
	Digests map[string]string
}

func (h Host) installed() bool { return h.Settings != nil }
