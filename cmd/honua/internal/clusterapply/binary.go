package clusterapply

import (
	"context"
	"crypto/sha256"
	gobuildinfo "debug/buildinfo"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
)

// Binary is a honua binary on the workstation.
type Binary struct {
	Path   string
	Digest string
	// Platform is "os/architecture".
	Platform string
	// Size is in bytes.
	Size int64
	// Release is known once the binary has run, here or on a host.
	Release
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
	size, err := io.Copy(hash, file)
	if err != nil {
		return nil, err
	}
	platform := settings["GOOS"] + "/" + settings["GOARCH"]
	return &Binary{Path: name, Digest: fmt.Sprintf("%x", hash.Sum(nil)), Platform: platform, Size: size}, nil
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
	binary.Release = ownRelease()
	return binary, nil
}

// RunsHere reports whether the workstation can run the binary.
func (b *Binary) RunsHere() bool {
	info, err := os.Stat(b.Path)
	return err == nil && info.Mode()&0o111 != 0 && b.Platform == runtime.GOOS+"/"+runtime.GOARCH
}

// Identify runs the binary on the workstation, and sets its Release.
func (b *Binary) Identify(ctx context.Context) error {
	name, err := filepath.Abs(b.Path) // or it would be looked up in PATH
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	output, err := exec.CommandContext(ctx, name, versionCommand(name)[1:]...).Output()
	if err == nil {
		b.Release, err = parseRelease(output)
	}
	if err != nil {
		return fmt.Errorf("%s version: %w", b.Path, err)
	}
	return nil
}
