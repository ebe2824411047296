package clusterapply

import (
	"crypto/sha256"
	gobuildinfo "debug/buildinfo"
	"fmt"
	"io"
	"os"
	"path"

	"github.com/honua-io/honua-gitops/internal/buildinfo"
)

// Binary is a honua binary on the workstation.
type Binary struct {
	Path   string
	Digest string
	// Platform is "os/architecture".
	Platform string
	// Version is known only for the running binary, because another one may not run on the workstation.
	Version string
}

// ReadBinary describes a file, or fails if it is not a honua binary.
func ReadBinary(name string) (*Binary, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // it was only read
	build, err := gobuildinfo.Read(file)
	if err != nil || path.Base(build.Path) != "honua" {
		return nil, fmt.Errorf("%s is not a honua binary; if it is an archive or a package, unpack it first", name)
	}
	settings := map[string]string{}
	for _, setting := range build.Settings {
		settings[setting.Key] = setting.Value
	}
	hash := sha256.New()
	if _, err := io.Copy(hash, file); err != nil {
		return nil, err
	}
	platform := settings["GOOS"] + "/" + settings["GOARCH"]
	return &Binary{Path: name, Digest: fmt.Sprintf("%x", hash.Sum(nil)), Platform: platform}, nil
}

// OwnBinary describes the running binary.
func OwnBinary() (*Binary, error) {
	name, err := os.Executable()
	if err != nil {
		return nil, err
	}
	binary, err := ReadBinary(name)
	if err != nil {
		return nil, err
	}
	binary.Version = buildinfo.Get().Build()
	return binary, nil
}
