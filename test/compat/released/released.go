//go:build unix

// Package released builds the programs of released commits, so that tests can run them together with the current one.
package released

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// These are the released builds. Later builds open the data of all of them, so test/compat/record can build each one.
// Tests and benchmarks build only Newest.
const (
	// First is the first release. Its clusters have format 1.
	First = "e30fa6ff97ae696eebe0f41a8e2c8bf8e993a740"
	// Second brought format 2.
	Second = "fff651a534cfd3d7efbad4a741e07aacb2a99bd9"
	// Third brought format 3.
	Third = "1bf313d7066b7e062faec3ce9391648d583cf745"
	// Fourth brought format 4.
	Fourth = "65d1e3b1e6f6fa6486ed1a33aa622ff34eada9a9"
	// Fifth is 0.5.0, which brought format 5.
	Fifth = "2d39fc700474a22ae2522769f1e97fda6683cc1a"
	// Sixth is 0.6.0, which brought format 6.
	Sixth = "6643afe864d01974c2dd55162666f2c4b1514042"
	// Seventh is 0.7.0, which brought format 7.
	Seventh = "bda86a5b4d15f6af243d356f4e84868e7970fa43"
	// Eighth is the commit of release 0.8.0, which introduced format 8 for the state that the cluster stores.
	Eighth = "b521a02dd9a527f64f87233ef808b5d8a150e4ec"
	// Ninth is 0.9.0, which introduced format 9.
	Ninth = "00f7786cc50de35361010e98237673d1b7246584"
	// Tenth is 0.10.0, which introduced format 10.
	Tenth = "e8c674ad3b53bf4f8fd035bd4f8c0d9d6a3c26dc"
	// Eleventh is 0.11.0, which introduced format 11.
	Eleventh = "7544740e93f8969559a0645007c972f39029cd7c"
	// Twelfth is 0.12.0, which introduced format 12.
	Twelfth = "2893526f4cd7bde28f170b7fdd4dd4a99b660cb5"
	// Thirteenth is 0.13.0, which introduced format 13.
	Thirteenth = "79c46eeb24021931d6dbc22b1e378edb8ec857d0"
	// Newest is the newest release.
	Newest = Thirteenth
	// NewestVersion is the version of Newest.
	NewestVersion = "0.13.0"
)

const buildInfo = "github.com/honua-io/honua-gitops/internal/buildinfo"

// Binary returns the path of a released honua. The first call on a machine builds it, which takes a minute or two.
func Binary(t testing.TB, commit string) string {
	t.Helper()
	return filepath.Join(prepared(t, commit), "honua")
}

// Source returns a folder with the source tree of a released build. It is shared: do not change it.
func Source(t testing.TB, commit string) string {
	t.Helper()
	return filepath.Join(prepared(t, commit), "source")
}

func prepared(t testing.TB, commit string) string {
	t.Helper()
	dir, err := Prepare(commit)
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// Prepare returns the folder with a released honua and its source. If the user's cache does not have it, Prepare
// builds it. Other processes that need it at the same time wait for this build.
func Prepare(commit string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	root := filepath.Join(cache, "honua-gitops", "released")
	if err := os.MkdirAll(root, 0o755); err != nil {
		return "", err
	}
	lock, err := os.OpenFile(filepath.Join(root, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return "", err
	}
	defer lock.Close() // this releases the lock
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", fmt.Errorf("wait for another build of the released program: %w", err)
	}
	dir := filepath.Join(root, versionOf(commit))
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	return dir, build(root, dir, commit)
}

// versionOf returns the version that a build reports. That of Newest is the real one, from which cluster apply derives
// its formats.
func versionOf(commit string) string {
	if commit == Newest {
		return NewestVersion
	}
	return commit[:7]
}

// build moves the folder to its place when it is complete, so that an interrupted build is not mistaken for a complete
// one.
func build(root, dir, commit string) error {
	unfinished, err := os.MkdirTemp(root, "unfinished-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(unfinished)
	source := filepath.Join(unfinished, "source")
	if err := extract(source, commit); err != nil {
		return err
	}
	flags := fmt.Sprintf("-s -w -X %s.version=%s -X %s.commit=%s", buildInfo, versionOf(commit), buildInfo, commit)
	// Use the Makefile's -trimpath and -gcflags, so that packages that have not changed since the release come from the build cache.
	command := exec.Command("go", "build", "-trimpath", "-gcflags=all=-dwarf=false", "-buildvcs=false", "-ldflags", flags,
		"-o", filepath.Join(unfinished, "honua"), "./cmd/honua")
	command.Dir = source
	command.Env = append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=", "GOWORK=off", "GOOS=", "GOARCH=")
	if out, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("build the released program: %w\n%s", err, out)
	}
	if err := os.Chmod(unfinished, 0o755); err != nil {
		return err
	}
	return os.Rename(unfinished, dir)
}

// extract writes a released source tree from this repository's history to a folder.
func extract(source, commit string) error {
	if err := exec.Command("git", "cat-file", "-e", commit+"^{commit}").Run(); err != nil {
		return fmt.Errorf("the history of this repository lacks the released commit %.7s: run git fetch --unshallow in a clone of it (%w)", commit, err)
	}
	if err := os.Mkdir(source, 0o755); err != nil {
		return err
	}
	archive := exec.Command("git", "archive", commit)
	top, err := exec.Command("git", "rev-parse", "--show-toplevel").Output()
	if err != nil {
		return fmt.Errorf("find the top of the repository: %w", err)
	}
	archive.Dir = strings.TrimSpace(string(top)) // git archives the current folder only
	unpack := exec.Command("tar", "-x", "-C", source)
	unpack.Stdin, err = archive.StdoutPipe()
	if err != nil {
		return err
	}
	if err := archive.Start(); err != nil {
		return err
	}
	unpacked := unpack.Run()
	if err := errors.Join(archive.Wait(), unpacked); err != nil {
		return fmt.Errorf("extract the released source: %w", err)
	}
	return nil
}
