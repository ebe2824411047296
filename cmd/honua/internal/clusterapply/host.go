package clusterapply

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/buildinfo"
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
	Packaged bool
	// BinaryDigest and Version describe the installed binary. RunsOldBinary is set if the process is from an earlier one.
	BinaryDigest, Version string
	RunsOldBinary         bool
	// HasState is set if the data directory belongs to a cluster.
	HasState bool

	Settings []byte
	// LoadedSettings is the file with which the running process started, or nil if it was changed since by other means.
	LoadedSettings []byte
	// ReloadPending is set if an interrupted run changed the settings, and did not reload the node.
	ReloadPending                  bool
	ReceivedSettings, ReceivedNode []byte
	// ReceivedAt is in Unix seconds.
	ReceivedAt int64
	// Variables has the names of the settings in honua.env.
	Variables []string

	CA, Certificate []byte
	// Digests has the SHA-256 of each of the comparedFiles that exists, by its name in an archive.
	Digests map[string]string
}

// comparedFiles returns the files of an archive that are installed as they are. They may be secret, so hosts report
// only their digests.
func comparedFiles() []string {
	return append(nodearchive.GitFiles(), nodearchive.Certificate, nodearchive.Key, nodearchive.GossipKey)
}

func (h Host) installed() bool { return h.Settings != nil }

// parseHost reads the output of the agent's command inspect.
func parseHost(output []byte) (Host, error) {
	facts := map[string][]byte{}
	for line := range strings.Lines(string(output)) {
		_, fact, isFact := strings.Cut(strings.TrimRight(line, "\r\n"), "honua-fact ")
		if !isFact {
			continue
		}
		name, encoded, _ := strings.Cut(fact, " ")
		value, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return Host{}, errors.New("its report is damaged")
		}
		facts[name] = value
	}
	has := func(name string) bool { return facts[name] != nil }
	if !has("complete") { // or a host with a node could pass for an empty one
		return Host{}, errors.New("its report is incomplete")
	}
	host := Host{
		Platform:         platformOf(string(facts["machine"])),
		Systemd:          has("service"),
		Service:          serviceOf(string(facts["service"])),
		Packaged:         has("packaged"),
		BinaryDigest:     string(facts["binary"]),
		RunsOldBinary:    has("runs-old-binary"),
		HasState:         nodearchive.HasState(has("log"), facts["incarnation"]),
		Settings:         facts["settings"],
		LoadedSettings:   facts["loaded-settings"],
		ReloadPending:    has("reload-pending"),
		ReceivedSettings: facts["received-settings"],
		ReceivedNode:     facts["received-node"],
		Variables:        strings.Fields(string(facts["variables"])),
		CA:               facts["ca"],
		Certificate:      facts["certificate"],
		Digests:          map[string]string{},
	}
	host.ReceivedAt, _ = strconv.ParseInt(string(facts["received-at"]), 10, 64) // 0 without the file
	var build buildinfo.Info
	if json.Unmarshal(facts["version"], &build) == nil {
		host.Version = build.Build()
	}
	for _, name := range comparedFiles() {
		host.Digests[name] = string(facts["digest:"+nodearchive.Layout{}.File(name)])
	}
	return host, nil
}

// platformOf converts the output of uname -sm.
func platformOf(uname string) string {
	return strings.NewReplacer(" ", "/", "x86_64", "amd64", "aarch64", "arm64").Replace(strings.ToLower(uname))
}

func serviceOf(activeState string) Service {
	switch activeState {
	case "active", "reloading":
		return Running
	case "activating":
		return Failing
	}
	return Stopped // also "failed": the unit restarts without a limit, so only a stop leaves it there
}
